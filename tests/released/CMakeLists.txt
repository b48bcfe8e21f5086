# SPDX-License-Identifier: Apache-2.0
find_package(Python3 COMPONENTS Interpreter REQUIRED)
add_test(NAME integration_released COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/released_test.py)
file(GLOB releases CONFIGURE_DEPENDS */api-versions.txt)
list(LENGTH releases release_count)
math(EXPR timeout "150 * ${release_count}")
# COST starts this longest test first, also in a new build tree.
set_tests_properties(integration_released PROPERTIES LABELS "integration;short" TIMEOUT ${timeout} COST 300
    ENVIRONMENT "OTTLA=$<TARGET_FILE:ottla>;${python_environment}")
