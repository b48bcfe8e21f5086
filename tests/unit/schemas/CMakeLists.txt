ottla_tests(avro_test.cc extreme_values_test.cc json_schema_test.cc protobuf_test.cc)
