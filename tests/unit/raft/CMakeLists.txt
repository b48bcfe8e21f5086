ottla_tests(description_test.cc driver_quorum_test.cc driver_test.cc format_test.cc metadata_retention_test.cc
    fetch_size_test.cc quorum_state_test.cc quorum_world.cc wire_test.cc)
ottla_tests(lineage_test.cc metadata_log_test.cc snapshot_test.cc)
ottla_tests(quorum_scenario_test.cc)
ottla_tests(raft_scenario_test.cc)
set_source_files_properties(quorum_scenario_test.cc raft_scenario_test.cc TARGET_DIRECTORY ottla_unit PROPERTIES
    COMPILE_DEFINITIONS OTTLA_SCENARIOS="${CMAKE_SOURCE_DIR}/tests/unit/scenarios/raft")
