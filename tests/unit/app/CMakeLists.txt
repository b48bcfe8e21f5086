ottla_tests(arguments_test.cc config_changes_test.cc config_providers_test.cc
    configuration_test.cc date_time_test.cc inspect_index_test.cc inspect_journal_test.cc
    inspect_segment_test.cc inspect_sums_test.cc log_floods_test.cc machine_name_test.cc)
ottla_tests(inspect_text_test.cc mounted_secrets_test.cc)
ottla_tests(doctor_checks_test.cc move_progress_test.cc offset_reset_test.cc)
ottla_tests(container_test.cc)
target_link_libraries(ottla_unit PRIVATE ottla_app ottla_app_commands ottla_app_libraries)
