# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
project(ottla VERSION 0.3.0 LANGUAGES CXX)

include(cmake/compiler.cmake)
include(cmake/dependencies.cmake)
include(cmake/ottla.cmake)

option(OTTLA_TESTS "Build unit tests and the simulator" ON)
option(OTTLA_BENCH "Build the benchmarks" OFF)
option(OTTLA_FUZZ "Build the fuzzers (clang, libFuzzer)" OFF)
include(cmake/static.cmake)
include(cmake/pgo.cmake)

if(OTTLA_TESTS)
    target_compile_definitions(ottla_flags INTERFACE OTTLA_PLANTED_BUGS=1)  # include/ottla/test_faults.h
endif()

add_subdirectory(src)
include(cmake/install.cmake)
if(OTTLA_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()
if(OTTLA_BENCH)
    add_subdirectory(bench)
endif()
