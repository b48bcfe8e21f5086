ottla_tests(client_table_test.cc)
