ottla_tests(buffer_test.cc crc32c_test.cc dialer_test.cc growing_buffer_test.cc ip_address_test.cc metrics_test.cc
    printable_test.cc properties_test.cc rates_test.cc recent_test.cc resource_settings_test.cc rhythm_test.cc
    settings_test.cc sync_test.cc)
ottla_tests(lookup_cache_test.cc result_test.cc uuid_test.cc varint_test.cc)
ottla_tests(allocation_cache_test.cc backoff_test.cc departure_test.cc json_writer_test.cc log_range_test.cc)
ottla_tests(sensitive_settings_test.cc)
