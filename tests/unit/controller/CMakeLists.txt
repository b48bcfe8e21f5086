ottla_tests(acls_test.cc broker_news_test.cc broker_sessions_test.cc cluster_model.cc controller_driver_test.cc
    controller_test.cc delegation_tokens_test.cc)
ottla_tests(configs_test.cc elections_test.cc mutation_quotas_test.cc partitions_test.cc quotas_test.cc
    reassignments_test.cc unreliable_brokers_test.cc)
ottla_tests(decision_batches_test.cc feature_updates_test.cc)
ottla_tests(controller_scenario_test.cc)
set_source_files_properties(controller_scenario_test.cc TARGET_DIRECTORY ottla_unit PROPERTIES
    COMPILE_DEFINITIONS OTTLA_CONTROLLER_SCENARIOS="${CMAKE_SOURCE_DIR}/tests/unit/scenarios/controller")
ottla_tests(balancer_test.cc)
ottla_tests(clocks_test.cc placement_test.cc)
ottla_tests(trash_test.cc)
ottla_tests(handovers_test.cc)
