# The client suites are run by `./dev test suites`; only their checker has a core test.
find_package(Python3 COMPONENTS Interpreter REQUIRED)
add_test(NAME clients_history COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/history_test.py)
set_tests_properties(clients_history PROPERTIES LABELS "integration;short" ENVIRONMENT "${python_environment}")
