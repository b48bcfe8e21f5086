ottla_tests(acl_test.cc bearer_test.cc decision_cache_test.cc jaas_test.cc key_store_test.cc login_config_test.cc
    plain_test.cc scram_test.cc)
ottla_tests(principal_rules_test.cc authorizer_test.cc)
ottla_tests(acl_removal_test.cc)
ottla_tests(certificate_name_test.cc msk_iam_test.cc renewal_test.cc)
ottla_tests(kafka_verdicts_test.cc)
ottla_tests(rule_verdicts_test.cc)
set_source_files_properties(kafka_verdicts_test.cc TARGET_DIRECTORY ottla_unit PROPERTIES
    COMPILE_DEFINITIONS OTTLA_KAFKA_VERDICTS="${CMAKE_CURRENT_SOURCE_DIR}/kafka_verdicts.txt")
set_source_files_properties(rule_verdicts_test.cc TARGET_DIRECTORY ottla_unit PROPERTIES
    COMPILE_DEFINITIONS OTTLA_RULE_VERDICTS="${CMAKE_CURRENT_SOURCE_DIR}/rule_verdicts.txt")
