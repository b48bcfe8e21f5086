ottla_tests(transaction_peers_test.cc transaction_records_test.cc transaction_story.cc)
ottla_tests(transaction_scenario_test.cc)
set_source_files_properties(transaction_scenario_test.cc TARGET_DIRECTORY ottla_unit PROPERTIES
    COMPILE_DEFINITIONS OTTLA_TRANSACTION_SCENARIOS="${CMAKE_SOURCE_DIR}/tests/unit/scenarios/transaction")
