ottla_tests(changes_test.cc effective_settings_test.cc features_test.cc persistent_map_test.cc quota_rules_test.cc)
ottla_tests(delta_test.cc)
ottla_tests(name_case_test.cc slow_disks_test.cc)
