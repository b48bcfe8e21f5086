ottla_tests(batch_test.cc control_test.cc)
ottla_tests(codec_test.cc records_test.cc validate_test.cc)
ottla_tests(fast_gzip_test.cc)
ottla_tests(golden_test.cc)
