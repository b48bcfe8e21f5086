ottla_tests(backup_test.cc continuous_backup_test.cc s3_store_test.cc segment_objects_test.cc store_config_test.cc)
