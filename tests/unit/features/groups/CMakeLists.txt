ottla_tests(assignors_test.cc cluster_facts_test.cc consumer_records_test.cc)
ottla_tests(consumer_story.cc group_records_test.cc group_requests_test.cc group_story.cc)
ottla_tests(group_words.cc)
ottla_tests(offset_expiry_test.cc share_groups_test.cc sticky_assignor_test.cc streams_groups_test.cc)
ottla_tests(group_scenario_test.cc)
set_source_files_properties(group_scenario_test.cc TARGET_DIRECTORY ottla_unit PROPERTIES
    COMPILE_DEFINITIONS OTTLA_SCENARIOS="${CMAKE_SOURCE_DIR}/tests/unit/scenarios/group")
