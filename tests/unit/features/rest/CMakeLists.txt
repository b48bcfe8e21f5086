ottla_tests(delivery_test.cc)
