ottla_tests(snapshot_set_test.cc)
