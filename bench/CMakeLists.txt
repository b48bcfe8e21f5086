# Micro benchmarks (ottla_bench, Google Benchmark), what the real backend costs (ottla_io_bench), and the load
# generator (ottla_load) that bench/versus_kafka drives.
find_package(benchmark REQUIRED)

ottla_executable(ottla_bench access.cc balancer.cc coordinator.cc micro.cc storage.cc)
target_link_libraries(ottla_bench PRIVATE benchmark::benchmark)
ottla_link_all(ottla_bench)

ottla_executable(ottla_load load/main.cc load/load.cc load/loops.cc load/sequences.cc load/latency.cc load/first.cc
    load/backlog.cc load/share.cc load/transactions.cc)
target_include_directories(ottla_load PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_SOURCE_DIR})
ottla_link_all(ottla_load)
target_link_libraries(ottla_load PRIVATE ottla_app ottla_app_commands ottla_app_libraries)

ottla_executable(ottla_io_bench io.cc)
ottla_link_all(ottla_io_bench)

ottla_executable(ottla_volume volume/device.cc)

foreach(program ottla_bench ottla_io_bench ottla_load ottla_volume)
    set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endforeach()
