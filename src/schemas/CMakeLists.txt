ottla_module(schemas EXCEPTIONS COLD
    UNIT comparison.cc conversion.cc difference.cc json_text.cc schema.cc wire.cc
        avro/avro_schema.cc avro/compatibility.cc avro/decimal.cc avro/decoder.cc avro/encoder.cc avro/parser.cc
        avro/logical_types.cc avro/printer.cc
    UNIT json/compatibility.cc json/documents.cc json/json_schema.cc json/loader.cc json/patterns.cc json/validator.cc
    UNIT protobuf/builtin_files.cc protobuf/compatibility.cc protobuf/decoder.cc protobuf/descriptor_options.cc
        protobuf/descriptor_reader.cc protobuf/descriptor_writer.cc protobuf/encoder.cc protobuf/file.cc
        protobuf/linker.cc protobuf/normalizer.cc protobuf/parser.cc protobuf/printer.cc protobuf/protobuf_schema.cc
        protobuf/tokens.cc
    UNIT warnings.cc
    LINK PkgConfig::protobuf PkgConfig::re2)
