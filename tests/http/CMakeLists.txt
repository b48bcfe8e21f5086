ottla_tests(http_server_test.cc http_test.cc)
