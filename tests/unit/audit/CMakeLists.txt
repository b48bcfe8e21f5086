ottla_tests(chain_test.cc file_sink_test.cc queue_test.cc)
