ottla_tests(golden_test.cc)
set_source_files_properties(golden_test.cc TARGET_DIRECTORY ottla_unit
    PROPERTIES COMPILE_DEFINITIONS OTTLA_GOLDEN_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
