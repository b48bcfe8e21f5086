ottla_tests(s3_store_test.cc segment_objects_test.cc store_config_test.cc)
