# The style guide as a test, the proof that each of its rules can fail, and the pages that a program prints.
set(tidy ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME tidy COMMAND ${Python3_EXECUTABLE} ${tidy}/tidy.py ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_rules COMMAND ${Python3_EXECUTABLE} ${tidy}/tidy_test.py)
add_test(NAME config_page COMMAND ${Python3_EXECUTABLE} ${tidy}/page_test.py
    ${CMAKE_SOURCE_DIR}/docs/CONFIG.md $<TARGET_FILE:ottla> config document)
add_test(NAME build_flags COMMAND ${Python3_EXECUTABLE} ${tidy}/build_test.py ${CMAKE_COMMAND} ${CMAKE_CXX_COMPILER})
set_tests_properties(build_flags PROPERTIES LABELS tidy ENVIRONMENT "CMAKE_GENERATOR=${CMAKE_GENERATOR}")
set_tests_properties(tidy tidy_rules config_page PROPERTIES LABELS tidy
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
