// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <string>

#include "schemas/wire.h"
#include "tests/unit/schemas/schema_checks.h"

namespace ottla::schemas {

namespace {

using Protobuf = FormatTest<Format::protobuf>;

std::string proto3(const std::string& fields, const std::string& rest = "") {
    return "syntax = 'proto3'; package p; message M {" + fields + "}" + rest;
}

TEST_F(Protobuf, PrintsAndNormalizesInTheStoredLayout) {
    const auto schema = parse(proto3(R"(message N { enum E { A = 0; } E e = 1; } // note
        oneof o { N n = 9; } map<string,N> m = 3; reserved 7, 4 to 5;
        optional int32 a = 1 [json_name = "x", (rule) = {max: 0x10 in: [1.50]}];)",
                                     "import 'unused.proto';"));
    const auto file = [](const std::string& members, const std::string& prefix) {
        return "syntax = \"proto3\";\npackage p;\n\nimport \"unused.proto\";\n\nmessage M {" +
               members + "\n\n  message N {\n    " + prefix +
               "E e = 1;\n  \n    enum E {\n      A = 0;\n    }\n  }\n}\n";
    };
    EXPECT_EQ(schema->text(), file(R"(
  reserved 7, 4 to 5;

  map<string, N> m = 3;
  optional int32 a = 1 [
    (rule) = {
      max: 0x10,
      in: [
        1.50
      ]
    },
    json_name = "x"
  ];

  oneof o {
    N n = 9;
  })",
                                   ""));
    EXPECT_EQ(schema->normalized_text(), file(R"(
  reserved 4 to 5;
  reserved 7;

  optional int32 a = 1 [
    json_name = "x",
    (rule) = {
      in: 1.5,
      max: 16
    }
  ];
  map<string, .p.M.N> m = 3;

  oneof o {
    .p.M.N n = 9;
  })",
                                              ".p.M.N."));
}

TEST_F(Protobuf, ADescriptorIsStoredAsTextAndNormalizesLikeItsSource) {
    const auto written = parse(proto3(R"(map<int32, google.type.Money> m = 2;
        optional string s = 1 [(confluent.field_meta).tags = "PII", debug_redact = true];)"));
    const auto described = parse(written->formatted_text("serialized"));
    EXPECT_THAT(described->text(), HasSubstr("option map_entry = true;"));
    EXPECT_FALSE(described->text().contains("oneof"));
    EXPECT_EQ(described->normalized_text(), written->normalized_text());
    EXPECT_EQ(reasons(described, written), "");
}

TEST_F(Protobuf, RefusesInvalidAndOversizedFiles) {
    EXPECT_THAT(error_of(proto3("Missing a = 1;", "import 'm.proto';")), HasSubstr("m.proto"));
    EXPECT_THAT(error_of(proto3("\nint32 a = 1")), HasSubstr("line 2, column 12: expected"));
    // An error that quotes the input is not one of those that the tokenizer may ignore.
    EXPECT_THAT(error_of("\"inside block comment\""), HasSubstr("expected a declaration"));
    EXPECT_THAT(error_of("edition = '2023';"), HasSubstr("editions"));
    EXPECT_EQ(parse("/* a/*.proto */ package my-shop-2;")->text(), "package my-shop-2;\n");
    EXPECT_THAT(error_of("AAAA"), HasSubstr("neither"));
    EXPECT_THAT(error_of(repeat("message M {", 100'000)), HasSubstr("64 levels"));
    EXPECT_THAT(error_of("option a = " + repeat("[", 100'000)), HasSubstr("64 levels"));
    EXPECT_THAT(error_of(repeat(";", 600'000)), HasSubstr("tokens"));
}

TEST_F(Protobuf, ComparesFieldsByNumber) {
    const std::array<const char*, 3> cases[] = {
        {"int32 a = 1; string b = 2;", "repeated bool c = 1; M d = 3;", ""},
        {"int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }", ""},
        {"int32 a = 1;", "sint32 a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a;"},
        {"bytes a = 1;", "M a = 1;", "FIELD_KIND_CHANGED M.a;"},
        {"map<bool, M> a = 1;", "map<bool, google.type.Date> a = 1;",
         "FIELD_NAMED_TYPE_CHANGED M.a;"},
        {"optional int32 a = 1;", "repeated int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED M.a;"},
        {"message N {}", "", "MESSAGE_REMOVED M;"},
        {"oneof o { M a = 1; M b = 2; }", "oneof o { M a = 1; }", "ONEOF_FIELD_REMOVED M.b;"},
        {"M a = 1; M b = 2;", "oneof o { M a = 1; M b = 2; }",
         "MULTIPLE_FIELDS_MOVED_TO_ONEOF M.b;"},
        {"M a = 1; oneof o { M b = 2; }", "oneof o { M a = 1; M b = 2; }",
         "FIELD_MOVED_TO_EXISTING_ONEOF M.a;"},
    };
    for (const auto& [before, after, reason] : cases)
        EXPECT_EQ(reasons(proto3(before), proto3(after)), reason) << after;
    EXPECT_EQ(reasons(proto3(""), "message M { required M a = 1; }"),
              "PACKAGE_CHANGED;REQUIRED_FIELD_ADDED M.a;");
    const auto importing = [](const std::string& type) {
        return parse(proto3("I i = 1;"),
                     {{"i.proto", parse("message I { optional " + type + " x = 1; }")}});
    };
    EXPECT_EQ(reasons(importing("float"), importing("double")),
              "FIELD_SCALAR_KIND_CHANGED M.i.x;FIELD_NAMED_TYPE_CHANGED M.i;");
}

TEST_F(Protobuf, ConvertsToStandardJsonAndNamesWhatDoesNotFit) {
    const auto schema =
        parse(proto3("int64 order_id = 1; repeated M parts = 2; oneof o { uint32 n = 3; "
                     "google.protobuf.Timestamp at = 4; }"));
    EXPECT_EQ(round_trip(schema, R"({"order_id":5,"at":"2026-01-31T13:00:00+01:00"})"),
              R"({"orderId":"5","parts":[],"at":"2026-01-31T12:00:00Z"})");
    EXPECT_EQ(round_trip(schema, R"({"parts":[{"n":-1}]})"),
              "error: field parts[0].n: expected uint32, found -1");
    EXPECT_THAT(round_trip(schema, R"({"n":1,"at":{}})"), HasSubstr("oneof"));
    EXPECT_THAT(round_trip(schema, repeat(R"({"parts":[)", 101) + repeat("]}", 101)),
                HasSubstr("100 levels"));
    EXPECT_FALSE(schema->to_json("\x12\x05", {}, Unions::plain));
}

TEST_F(Protobuf, ADurationOutOfRangeIsNotEncoded) {
    const auto schema = parse(proto3("google.protobuf.Duration d = 1;"));
    EXPECT_EQ(round_trip(schema, R"({"d":"-315576000000s"})"), R"({"d":"-315576000000s"})");
    EXPECT_THAT(round_trip(schema, R"({"d":"-315576000001s"})"), HasSubstr("error: field d"));
}

TEST_F(Protobuf, ATimestampIsInRangeOrRefusedWhateverItsOffset) {
    const auto schema = parse(proto3("google.protobuf.Timestamp t = 1;"));
    const auto json = [](const std::string& time) { return R"({"t":")" + time + R"("})"; };
    for (const char* time :
         {"0001-01-01T00:00:00+01:00", "0001-01-01T00:00:59.9+00:01", "9999-12-31T23:59:59-00:01",
          "0000-01-01T00:00:00Z", "2026-02-29T00:00:00Z", "2026-00-00T00:00:00Z",
          "2026-01-01T24:00:00Z", "2026-01-01T00:00:00+24:00", "2026-01-01T00:00:00",
          "2026-01-01T00:00:00Z\\u0000x"}) {
        EXPECT_THAT(round_trip(schema, json(time)), HasSubstr("error: field t")) << time;
    }
    for (const auto& [time, utc] :
         {std::pair{"0001-01-01T01:00:00+01:00", "0001-01-01T00:00:00Z"},
          {"9999-12-31T00:00:59.9999999999-23:59", "9999-12-31T23:59:59.999999999Z"},
          {"1969-12-31T23:59:59.05Z", "1969-12-31T23:59:59.050Z"},
          {"2024-03-01T05:29:08+05:30", "2024-02-29T23:59:08Z"}}) {
        EXPECT_EQ(round_trip(schema, json(time)), json(utc));
    }
}

TEST_F(Protobuf, TheFramingNamesTheMessageInThePayloadOrInAHeader) {
    const auto schema =
        parse(proto3("", "message A { map<bool, M> m = 1; message B { bool b = 1; } }"));
    const MessagePath path = schema->find_message("A.B").value();
    EXPECT_EQ(schema->record_name(path), "p.A.B");
    EXPECT_EQ(encode_framed(*schema, 258, "{}"), std::string("\0\0\0\1\2\0", 6));
    const std::string framed = encode_framed(*schema, 7, R"({"b":true})", path).value();
    EXPECT_EQ(framed, std::string("\0\0\0\0\7\4\2\0\x08\1", 10));
    EXPECT_EQ(decode_framed(*schema, {framed}, Unions::plain), R"({"b":true})");
    const std::string header = "\1" + repeat("\xab", 16) + framed.substr(5, 3);
    EXPECT_EQ(decode_framed(*schema, {"\x08\1", header}, Unions::plain), R"({"b":true})");
    EXPECT_EQ(guid_text(read_schema_tag(header)->guid), "abababab-abab-abab-abab-abababababab");
    EXPECT_FALSE(decode_framed(*schema, {framed.substr(0, 5) + "\2\4"}, Unions::plain));
    EXPECT_FALSE(decode_framed(*schema, {framed.substr(0, 5) + "\x7e"}, Unions::plain));
}

}  // namespace

}  // namespace ottla::schemas
