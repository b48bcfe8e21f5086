# SPDX-License-Identifier: Apache-2.0
foreach(name schedule publish)
    add_test(NAME bench_${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
    set_tests_properties(bench_${name} PROPERTIES LABELS unit ENVIRONMENT "${python_environment}")
endforeach()
