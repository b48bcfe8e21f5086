ottla_tests(avro_test.cc json_schema_test.cc protobuf_test.cc)
