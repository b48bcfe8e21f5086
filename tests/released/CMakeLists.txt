# SPDX-License-Identifier: Apache-2.0
find_package(Python3 COMPONENTS Interpreter REQUIRED)
add_test(NAME integration_released COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/released_test.py)
set_tests_properties(integration_released PROPERTIES LABELS "integration;short" TIMEOUT 900
    ENVIRONMENT "OTTLA=$<TARGET_FILE:ottla>;PYTHONDONTWRITEBYTECODE=1")
