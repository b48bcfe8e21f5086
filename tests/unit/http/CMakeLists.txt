ottla_tests(request_parser_test.cc request_checks_test.cc server_test.cc)
