# The unit tests of the modules that depend on the processor, with only what they need. `run` builds and runs them.
file(GLOB sources ../base/*.cc ../records/*.cc ../io/*.cc)
add_executable(ottla_arm64_unit EXCLUDE_FROM_ALL ../unit_main.cc ../sim/echo.cc ${sources})
target_include_directories(ottla_arm64_unit PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_options(ottla_arm64_unit PRIVATE ${test_flags})
ottla_use_precompiled(ottla_arm64_unit ottla_test_pch)
target_link_libraries(ottla_arm64_unit PRIVATE
    ottla_base ottla_records ottla_io ottla_security ottla_security_files ottla_machines
    GTest::gtest GTest::gmock Threads::Threads)
