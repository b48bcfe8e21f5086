ottla_tests(partition_copy_test.cc promotion_test.cc summary_test.cc)
