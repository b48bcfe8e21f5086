# SPDX-License-Identifier: Apache-2.0
# Four test binaries, not sixty: links are quick and few. Every folder of unit/ mirrors one of src/ and
# adds its files to ottla_unit with ottla_tests(a_test.cc ...).
ottla_precompiled(ottla_test_pch ${CMAKE_CURRENT_SOURCE_DIR}/unit/test_pch.h)
target_link_libraries(ottla_test_pch PRIVATE GTest::gtest)

ottla_executable(ottla_unit unit/unit_main.cc)
target_include_directories(ottla_unit PRIVATE ${CMAKE_SOURCE_DIR})
target_precompile_headers(ottla_unit REUSE_FROM ottla_test_pch)
target_link_libraries(ottla_unit PRIVATE GTest::gtest GTest::gmock)
ottla_link_all(ottla_unit)

# Unit tests are compiled more often than they run: their own files are not optimized.
set(OTTLA_TEST_FLAGS "-O0 -Wp,-U_FORTIFY_SOURCE" CACHE STRING "More compiler flags of the unit tests")
separate_arguments(test_flags UNIX_COMMAND "${OTTLA_TEST_FLAGS}")
target_compile_options(ottla_test_pch PRIVATE ${test_flags})
target_compile_options(ottla_unit PRIVATE ${test_flags})

# The files of one call are compiled as one unit (cmake/ottla.cmake).
function(ottla_tests)
    ottla_unit_sources(ottla_unit ${ARGN})
endfunction()

# What tests/support/python sets, for the interpreter that CMake has found.
set(python_environment "PYTHONPATH=${CMAKE_SOURCE_DIR};PYTHONDONTWRITEBYTECODE=1")

file(GLOB units RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS unit/* unit/features/*)
foreach(folder ${units} sim sim/search fuzz tidy integration released suites/clients suites/parsers suites/registry)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
        add_subdirectory(${folder})
    endif()
endforeach()

foreach(name run_all run_changed dev)
    add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/support/${name}_test.py)
    set_tests_properties(${name} PROPERTIES LABELS unit)
endforeach()

# In parts, so that they use every core. Under the sanitizers they take 11 CPU-minutes together.
foreach(part RANGE 3)
    add_test(NAME unit_${part} COMMAND ottla_unit --gtest_brief=1)
    set_tests_properties(unit_${part} PROPERTIES ENVIRONMENT "GTEST_TOTAL_SHARDS=4;GTEST_SHARD_INDEX=${part}"
        LABELS unit TIMEOUT 1500)
endforeach()
