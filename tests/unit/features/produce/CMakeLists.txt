ottla_tests(missed_batches_test.cc)
