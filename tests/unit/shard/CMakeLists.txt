ottla_tests(partition_table_test.cc)
