ottla_tests(access_requests_test.cc admin_requests_test.cc consumer_group_requests_test.cc
    controller_listener_test.cc every_version_test.cc fetch_session_test.cc)
ottla_tests(found_directory_test.cc full_directory_test.cc group_requests_test.cc guarded_requests_test.cc
    log_dirs_test.cc overload_test.cc quota_requests_test.cc)
ottla_tests(replication_test.cc requests_test.cc sasl_requests_test.cc transaction_requests_test.cc)
