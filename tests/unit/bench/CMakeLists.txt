# SPDX-License-Identifier: Apache-2.0
add_test(NAME bench_schedule COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/schedule_test.py)
set_tests_properties(bench_schedule PROPERTIES LABELS unit)
