ottla_tests(access_requests_test.cc admin_requests_test.cc client_quotas_test.cc connection_memory_test.cc
    consumer_group_requests_test.cc controller_listener_test.cc every_version_test.cc fetch_session_test.cc
    fetch_sessions_test.cc guarded_requests_test.cc found_directory_test.cc full_directory_test.cc group_requests_test.cc
    hosted_partitions_test.cc listener_protection_test.cc log_dirs_test.cc memory_plan_test.cc node_facts_test.cc
    overload_test.cc
    quota_requests_test.cc replica_session_test.cc replication_rates_test.cc replication_test.cc requests_test.cc sasl_requests_test.cc
    transaction_peers_test.cc transaction_requests_test.cc)
