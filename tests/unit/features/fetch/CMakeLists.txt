ottla_tests(fetch_sessions_test.cc)
