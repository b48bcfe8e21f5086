# The unit tests of the modules that depend on the processor, with only what they need. `run` builds and runs them.
file(GLOB sources ../../unit/base/*.cc ../../unit/records/*.cc ../../unit/io/*.cc)
ottla_executable(ottla_arm64_unit EXCLUDE_FROM_ALL ../../unit/unit_main.cc ../../sim/echo.cc ${sources})
target_include_directories(ottla_arm64_unit PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_options(ottla_arm64_unit PRIVATE ${test_flags})
target_precompile_headers(ottla_arm64_unit REUSE_FROM ottla_test_pch)
target_link_libraries(ottla_arm64_unit PRIVATE
    ottla_base ottla_records ottla_io ottla_security ottla_machines
    GTest::gtest GTest::gmock)
