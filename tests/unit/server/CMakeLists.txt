ottla_tests(accept_test.cc admin_handlers_test.cc connection_memory_test.cc connection_quota_test.cc
    connection_test.cc metadata_handlers_test.cc quotas_test.cc served_apis.cc client_quotas_test.cc)
ottla_tests(dynamic_settings_test.cc held_memory_test.cc shard_affinity_test.cc)
ottla_tests(api_row_test.cc)
