// SPDX-License-Identifier: Apache-2.0
#include <string>

#include "schemas/difference.h"
#include "tests/unit/schemas/schema_checks.h"

namespace ottla::schemas {

namespace {

using Avro = FormatTest<Format::avro>;

std::string record_of(const std::string& fields, const std::string& name = "R") {
    return R"({"type":"record","name":")" + name + R"(","fields":[)" + fields + "]}";
}
std::string field_of(const std::string& type, const std::string& name = "f") {
    return R"({"name":")" + name + R"(","type":)" + type + "}";
}

TEST_F(Avro, PrintsAsJavaDoes) {
    EXPECT_EQ(parse("\xef\xbb\xbf[]")->text(), "[]");
    EXPECT_EQ(parse(R"(/* a "comment */ {"type": "string"})")->text(), R"("string")");
    const auto schema = parse(R"({"z":1e2,"aliases":["p.B","A"],"a":"\u001f","name":"p.R",
        "type":"record","fields":[{"default":1,"type":"double","name":"d","order":"ascending"},
        {"name":"f","type":["p.R",{"size":1,"type":"fixed","name":"F","namespace":"p"}]}]})");
    const std::string head = R"({"type":"record","name":"R","namespace":"p","fields":[)"
                             R"({"name":"d","type":"double","default":)";
    const std::string rest =
        R"(},{"name":"f","type":["R",{"type":"fixed","name":"F","size":1}]}],)";
    EXPECT_EQ(schema->text(), head + "1" + rest + R"("z":100.0,"a":"\u001F","aliases":["B","A"]})");
    EXPECT_EQ(schema->normalized_text(),
              head + "1.0" + rest + R"("a":"\u001F","z":100.0,"aliases":["A","B"]})");
    EXPECT_EQ(schema->record_name({}), "p.R");
}

TEST_F(Avro, ReferencesStayNamesAndEqualTheirDefinitionsInALookup) {
    const std::string inner = record_of(field_of(R"("int")"), "Inner");
    const auto outer = parse(record_of(field_of(R"("Inner")")), {{"any", parse(inner)}});
    EXPECT_EQ(outer->text(), record_of(field_of(R"("Inner")")));
    EXPECT_EQ(outer->formatted_text("resolved"), record_of(field_of(inner)));
    EXPECT_EQ(outer->lookup_key(), parse(record_of(field_of(inner)))->lookup_key());
    EXPECT_EQ(error_of(R"(["R","Inner"])", {{"indirect", outer}}), "accepted");
    EXPECT_THAT(error_of(R"("int")", {{"x", parse_schema(Format::json, "{}").value()}}),
                HasSubstr("of type JSON"));
}

TEST_F(Avro, RefusesInvalidSchemasButLoadsStoredOnes) {
    EXPECT_THAT(error_of(R"(["int","int"])"), HasSubstr("twice"));
    EXPECT_THAT(error_of(R"("Missing")"), HasSubstr("not defined"));
    EXPECT_THAT(error_of("{\n\"type\" 1}"), HasSubstr("line 2, column 8"));
    EXPECT_THAT(error_of(record_of(field_of(record_of("")))),
                HasSubstr("two different definitions"));
    for (const std::string& text :
         {record_of("", "a-b.R"), record_of(field_of(R"("int","default":null)"))}) {
        EXPECT_NE(error_of(text), "accepted");
        EXPECT_TRUE(parse_schema(Format::avro, text, {}, Validation::stored_schema));
    }
}

TEST_F(Avro, ExplainsAnIncompatibilityByItsField) {
    const auto order = [](const std::string& fields) {
        return record_of(field_of(R"(["null",)" + record_of(fields, "Address") + "]", "address"));
    };
    EXPECT_EQ(reasons(order(""), order(field_of(R"(["null","int"],"default":null)", "zip"))), "");
    const auto found =
        check_compatibility(*parse(order("")), *parse(order(field_of(R"("int")", "zip"))),
                            Direction::forward)
            .value();
    ASSERT_EQ(found.size(), 1U);
    EXPECT_EQ(found[0].kind, "MISSING_UNION_BRANCH");
    EXPECT_EQ(reason_in_message(found[0].message()),
              "The field 'address.zip' has no default value in the old schema and is missing in "
              "the new schema (path '/fields/0/type/1')");
    EXPECT_EQ(reasons(R"("int")", R"("double")"), "");
    EXPECT_EQ(reasons(R"("long")", R"("int")"), "TYPE_MISMATCH;");
    EXPECT_EQ(reasons(parse(R"("int")"), parse_schema(Format::json, "{}").value()),
              "SCHEMA_TYPE_CHANGED;");
}

TEST_F(Avro, ConvertsBothFormsOfUnionsAndFillsInDefaults) {
    const auto schema = parse(record_of(field_of(R"(["null","long","R"],"default":null)")));
    EXPECT_EQ(round_trip(schema, R"({"f":{"R":{"f":-5}}})"), R"({"f":{"f":-5}})");
    EXPECT_EQ(round_trip(schema, R"({"f":{}})", Unions::wrapped), R"({"f":{"R":{"f":null}}})");
    EXPECT_EQ(round_trip(schema, R"({"f":{"f":1.5}})"),
              "error: field f.f: expected long, found 1.5");
    EXPECT_THAT(round_trip(schema, R"({"g":1})"), HasSubstr("has no field"));
    EXPECT_THAT(text_or_error(schema->to_json("\2", {}, Unions::plain)), HasSubstr("truncated"));
    EXPECT_THAT(text_or_error(schema->to_json("\2\2\2", {}, Unions::plain)),
                HasSubstr("follow the end"));
}

TEST_F(Avro, APlainNumberTakesABranchThatHoldsItExactly) {
    const auto schema = parse(R"(["float","double","long"])");
    EXPECT_EQ(round_trip(schema, "0.1", Unions::wrapped), R"({"float":0.1})");
    EXPECT_EQ(round_trip(schema, "16777217", Unions::wrapped), R"({"double":1.6777217E7})");
    EXPECT_EQ(round_trip(schema, "9007199254740993"), "9007199254740993");
}

TEST_F(Avro, DecimalsAreExactNumbers) {
    const auto schema =
        parse(R"({"type":"bytes","logicalType":"decimal","precision":25,"scale":2})");
    EXPECT_EQ(schema->from_json("1.28", {}, Unions::plain), std::string("\0\x80", 2));
    EXPECT_EQ(schema->from_json("-1.28", {}, Unions::plain), "\x80");
    for (const char* number : {"0.00", "-0.05", "12345678901234567890123.45"})
        EXPECT_EQ(round_trip(schema, number), number);
    for (const char* inexact : {"0.001", "1e23"})
        EXPECT_THAT(round_trip(schema, inexact), HasSubstr("precision 25 and scale 2"));
    for (const char* text : {R"("5")", R"("10")", R"("N/A")"}) {
        EXPECT_THAT(round_trip(schema, text), HasSubstr("without quotes"));
        EXPECT_EQ(round_trip(schema, text, Unions::wrapped), text);
    }
    EXPECT_EQ(round_trip(parse(record_of(field_of(schema->text() + R"(,"default":"5")"))), "{}"),
              R"({"f":0.53})");
}

TEST_F(Avro, InputPastALimitIsRefused) {
    EXPECT_THAT(error_of(repeat("[", 300)), HasSubstr("256 levels"));
    EXPECT_THAT(error_of(repeat(" ", kMaxSchemaBytes + 1)), HasSubstr("larger than"));
    EXPECT_THAT(error_of("[" + numbered(record_of(field_of(R"("T^")"), "T@") + ",", 2000) +
                         record_of("", "T2000") + "]"),
                HasSubstr("levels"));
    SchemaPtr chain = parse(R"("int")");
    for (size_t i = 0; i < kMaxReferenceDepth; ++i)
        chain = parse(R"("int")", {{"a", chain}, {"b", chain}});
    EXPECT_THAT(error_of(R"("int")", {{"a", chain}}), HasSubstr("100 levels"));
    const auto nulls = parse(R"({"type":"array","items":"null"})");
    EXPECT_EQ(nulls->to_json("\xfe\xff\xff\xff\xff\x7f", {}, Unions::plain).error().code,
              ErrorCode::message_too_large);
    EXPECT_EQ(parse(record_of(field_of(R"("R")")))->to_json("", {}, Unions::plain).error().code,
              ErrorCode::message_too_large);
}

// Printing the first definition again for each repetition would copy 3 billion aliases.
TEST_F(Avro, ARepeatedDefinitionCostsOnlyItsOwnSize) {
    const std::string fixed = R"({"type":"fixed","name":"F","size":1)";
    const std::string first = fixed + R"(,"aliases":["a")" + numbered(R"(,"a@")", 100'000) + "]}";
    EXPECT_THAT(
        error_of(record_of(field_of(first) + numbered("," + field_of(fixed + "}", "f@"), 30'000) +
                           "," + field_of(fixed + "0}", "z"))),
        HasSubstr("two different definitions"));
}

TEST_F(Avro, ADifferenceShowsTheChangedLines) {
    const std::string same = numbered("," + field_of(R"("int")", "f@"), 8);
    const auto before = parse(record_of(field_of(R"("int")") + same));
    const auto after =
        parse(record_of(field_of(R"("long")") + same + "," + field_of(R"("int")", "z")));
    Difference difference = describe_difference(*before, *after).value();
    std::erase_if(difference.lines, [](const std::string& line) { return line[0] == ' '; });
    EXPECT_THAT(difference.lines,
                testing::ElementsAre("...", R"(-    {"name": "f", "type": "int"},)",
                                     R"(+    {"name": "f", "type": "long"},)", "...",
                                     R"(+    {"name": "z", "type": "int"})"));
    EXPECT_EQ(difference.backward.at(0).field, "z");
    EXPECT_EQ(difference.forward.at(0).field, "f");
    EXPECT_TRUE(describe_difference(*before, *before)->lines.empty());
}

}  // namespace

}  // namespace ottla::schemas
