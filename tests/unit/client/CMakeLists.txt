ottla_tests(classic_protocol_test.cc client_test.cc connection_test.cc consumer_test.cc groups_test.cc retry_test.cc)
ottla_tests(producer_test.cc routing_test.cc)
