// SPDX-License-Identifier: Apache-2.0
// Gives extreme values to every scalar, well-known and logical type. A value is refused, or it is stored so that it reads back.
#include <fmt/format.h>

#include <string>
#include <vector>

#include "base/json_document.h"
#include "schemas/conversion.h"
#include "schemas/printing.h"
#include "tests/unit/schemas/schema_checks.h"

namespace ottla::schemas {
namespace {

using AvroValues = FormatTest<Format::avro>;
using ProtobufValues = FormatTest<Format::protobuf>;
using JsonValues = FormatTest<Format::json>;

std::vector<std::string> words_of(std::string_view text) {
    std::vector<std::string> words(1);
    for (const char c : text) c == ' ' ? void(words.emplace_back()) : words.back().push_back(c);
    return words;
}

std::vector<std::string> extreme_json() {
    std::vector<std::string> values = words_of(
        R"(null true [] {} [[null]] "" "s" "-s" ".s" "NaN" "nans" "-Infinity" "\u0000" "\ud83d" )"
        R"("\u00ff" "a,,B_" "====" {"":{}} {"@type":""} {"@type":"/google.protobuf.Any","value":{}} )"
        R"("123e4567-e89b-12d3-a456-426614174000" "\u0002\u0001\u0000" "abcdefghijkl" "abcdefghijklmnop")");
    for (const std::string& digits : words_of("0 1 0.5 1e-9 1e-10 86399999 86400000 999999999 "
                                              "2147483647 2147483648 4294967296 62135596801 "
                                              "253402300800 315576000000.999999999 315576000001 "
                                              "9223372036854775807 9223372036854775808 "
                                              "18446744073709551616 3.5e38 1.7976931348623157e308 "
                                              "1e309 5e-324 1e-400 1e2000000000 0e99999999999 " +
                                              repeat("9", 400))) {
        for (const std::string& number : {digits, '-' + digits}) {
            for (const char* form : {"{0}", R"("{0}")", R"("{0}s")", R"({{"seconds":{0}}})",
                                     R"({{"seconds":1,"nanos":{0}}})",
                                     R"({{"@type":"/google.protobuf.Duration","value":"{0}s"}})"})
                values.push_back(fmt::format(fmt::runtime(form), number));
        }
    }
    for (const std::string& day : words_of(
             "0000-12-31 0001-01-01 1969-12-31 1900-02-29 9999-12-31 9999-99-99 10000-01-01")) {
        for (const char* time : {"00:00:00", "23:59:59.9999999999", "23:59:60"}) {
            for (const char* zone : {"Z", "+23:59", "-23:59", "+99:99"})
                values.push_back(fmt::format("\"{}T{}{}\"", day, time, zone));
        }
    }
    return values;
}

void check_extreme_json(const SchemaPtr& schema,
                        const std::string& before,
                        const std::string& after,
                        Unions unions) {
    size_t accepted = 0;
    for (const std::string& value : extreme_json()) {
        const std::string given = fmt::format("{}{}{}", before, value, after);
        const auto payload = schema->from_json(given, {}, unions);
        if (!payload) {
            ASSERT_FALSE(payload.error().detail.contains("cannot process"))
                << schema->text() << given;
            continue;
        }
        ++accepted;
        const std::string shown = text_or_error(schema->to_json(*payload, {}, unions));
        const std::string again = text_or_error(schema->from_json(shown, {}, unions));
        ASSERT_EQ(text_or_error(schema->to_json(again, {}, unions)), shown)
            << schema->text() << given;
    }
    EXPECT_GT(accepted, 0U) << schema->text();
}

/// Each pair of extreme integers as the fields 1 and 2 of a message, and one alone as an Avro number.
void check_extreme_bytes(const SchemaPtr& schema) {
    constexpr int64_t kLimits[] = {0,
                                   1,
                                   -1,
                                   999'999'999,
                                   -1'000'000'000,
                                   INT32_MIN,
                                   INT32_MAX,
                                   INT64_MIN,
                                   INT64_MAX,
                                   -62'135'596'800,
                                   -62'135'596'801,
                                   253'402'300'799,
                                   253'402'300'800,
                                   -315'576'000'000,
                                   315'576'000'001};
    std::vector<std::string> payloads;
    for (const int64_t first : kLimits) {
        append_zigzag(payloads.emplace_back(), first);
        for (const int64_t second : kLimits) {
            std::string fields = "\x08";
            append_varint(fields, static_cast<uint64_t>(first));
            append_varint(fields.append("\x10"), static_cast<uint64_t>(second));
            payloads.push_back(std::string{'\x0a', static_cast<char>(fields.size())} + fields);
        }
    }
    for (const std::string& payload : payloads) {
        const auto shown = schema->to_json(payload, {}, Unions::plain);
        ASSERT_TRUE(shown ? parse_json_document(*shown).has_value()
                          : !shown.error().detail.contains("cannot process"))
            << schema->text() << text_or_error(shown);
    }
}

std::string message_with(std::string_view type) {
    return fmt::format("syntax = 'proto3'; package google.protobuf.test; message M {{ {} f = 1; }}",
                       type);
}

std::string logical(std::string_view type, std::string_view name, std::string_view rest = "") {
    return fmt::format(R"({{"type":"{}","logicalType":"{}"{}}})", type, name, rest);
}

TEST_F(ProtobufValues, EveryTypeTakesOrRefusesExtremes) {
    for (const std::string& type :
         words_of("double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 "
                  "sfixed64 bool string bytes "
                  "Timestamp Duration FieldMask Any Struct Value ListValue NullValue Empty "
                  "DoubleValue FloatValue Int64Value "
                  "UInt64Value Int32Value UInt32Value BoolValue StringValue BytesValue type.Date "
                  "type.DateTime type.TimeOfDay "
                  "type.Money type.Interval confluent.type.Decimal")) {
        const auto schema = parse(message_with(type));
        check_extreme_json(schema, R"({"f":)", "}", Unions::plain);
        check_extreme_bytes(schema);
    }
}

TEST_F(ProtobufValues, AValueOutsideItsTypeIsRefused) {
    for (const char* type : {"Timestamp", "Duration"}) {
        for (const char* value : {R"({"f":{"seconds":1e12}})", R"({"f":{"nanos":1e9}})",
                                  R"({"f":{"seconds":1,"nanos":-1}})"})
            EXPECT_THAT(round_trip(parse(message_with(type)), value), HasSubstr("out of range"));
    }
    const auto closed =
        parse("syntax = 'proto2'; message M { optional E e = 1; } enum E { A = -1; }");
    EXPECT_EQ(round_trip(closed, R"({"e":-1})"), R"({"e":"A"})");
    EXPECT_THAT(round_trip(closed, R"({"e":2})"), HasSubstr("expected E"));
}

TEST_F(AvroValues, EveryTypeTakesOrRefusesExtremes) {
    std::vector<std::string> types =
        words_of(R"("int" "long" "float" "double" "bytes" "string" "boolean")");
    for (const std::string& name :
         words_of("time-micros timestamp-millis timestamp-micros timestamp-nanos "
                  "local-timestamp-millis local-timestamp-micros local-timestamp-nanos"))
        types.push_back(logical("long", name));
    for (const char* digits : {"1", "10,\"scale\":10", "38,\"scale\":2", "200", "2147483647"})
        types.push_back(logical("bytes", "decimal", fmt::format(R"(,"precision":{})", digits)));
    types.insert(
        types.end(),
        {logical("int", "date"), logical("int", "time-millis"), logical("string", "uuid"),
         logical("bytes", "big-decimal"), logical("fixed", "uuid", R"(,"name":"F","size":16)"),
         logical("fixed", "duration", R"(,"name":"F","size":12)"),
         logical("fixed", "decimal", R"(,"name":"F","size":4,"precision":9)")});
    for (const std::string& type : types) {
        for (const Unions unions : {Unions::plain, Unions::wrapped})
            check_extreme_json(parse(type), "", "", unions);
        check_extreme_bytes(parse(type));
    }
}

TEST_F(AvroValues, AValueOutsideItsLogicalTypeIsRefused) {
    const std::pair<std::string, const char*> cases[] = {
        {logical("bytes", "decimal", R"(,"precision":10,"scale":2)"),
         R"("12.50" "1.5" "-12" "" "hello" 1e8)"},
        {logical("bytes", "decimal", R"(,"precision":38)"),
         R"("12.50" "1,250.00" "1E+3" "$12.50" "12.5EUR" "1e3" "NaN")"},
        {logical("bytes", "decimal", R"(,"precision":1000)"), R"("12.50")"},
        {logical("fixed", "decimal", R"(,"name":"F","size":1,"precision":2)"),
         R"("d" "\u009c" 100)"},
        {logical("bytes", "big-decimal"), R"("12.50" "")"},
        {logical("int", "time-millis"), "-1 86400000"},
        {logical("long", "time-micros"), "-1 86400000000"},
        {logical("string", "uuid"), R"("" "123e4567-e89b-12d3-a456-42661417400g")"}};
    for (const auto& [type, values] : cases) {
        for (const std::string& value : words_of(values)) {
            for (const Unions unions : {Unions::plain, Unions::wrapped})
                EXPECT_FALSE(parse(R"(["null",)" + type + "]")->from_json(value, {}, unions))
                    << type << value;
        }
    }
    const auto fixed = parse(logical("fixed", "decimal", R"(,"name":"F","size":4,"precision":9)"));
    EXPECT_TRUE(fixed->from_json(R"("1234")", {}, Unions::wrapped));
    EXPECT_FALSE(fixed->from_json(R"("1.50")", {}, Unions::wrapped));
    const auto decimal = parse(cases[0].first);
    EXPECT_EQ(round_trip(decimal, "32230.93", Unions::wrapped), R"("\u00001.5")");
    EXPECT_EQ(round_trip(decimal, R"("\u00001.5")", Unions::wrapped), R"("\u00001.5")");
}

TEST_F(AvroValues, APlainUnionIsEncodedIntoItsOwnBranch) {
    const auto record = [](const char* name, const char* field) {
        return fmt::format(
            R"({{"type":"record","name":"{}","fields":[{{"name":"{}","type":"int"}}]}})", name,
            field);
    };
    const std::pair<std::string, const char*> branches[] = {
        {R"("null")", "null"},
        {R"("int")", R"({"int":1})"},
        {R"("long")", R"({"long":1})"},
        {R"("float")", R"({"float":"NaN"})"},
        {R"("double")", R"({"double":1})"},
        {R"("string")", R"({"string":"NaN"})"},
        {R"("bytes")", R"({"bytes":"NaN"})"},
        {R"({"type":"enum","name":"E","symbols":["NaN"]})", R"({"E":"NaN"})"},
        {R"({"type":"map","values":["int",{"type":"map","values":"int"}]})",
         R"({"map":{"map":{"id":1}}})"},
        {record("Created", "id"), R"({"Created":{"id":1}})"},
        {record("Deleted", "id"), R"({"Deleted":{"id":1}})"},
        {record("Odd", "long"), R"({"Odd":{"long":1}})"}};
    for (const auto& first : branches) {
        for (const auto& second : branches) {
            if (&first == &second) continue;
            const auto schema = parse(
                fmt::format(R"({{"type":"array","items":[{},{}]}})", first.first, second.first));
            const std::string payload =
                schema
                    ->from_json(fmt::format("[{},{}]", first.second, second.second), {},
                                Unions::wrapped)
                    .value();
            const std::string plain = schema->to_json(payload, {}, Unions::plain).value();
            EXPECT_EQ(text_or_error(schema->from_json(plain, {}, Unions::plain)), payload)
                << schema->text() << plain;
        }
    }
    EXPECT_EQ(round_trip(parse('[' + record("A", "a") + ',' + record("B", "b") + ']'),
                         R"({"B":{"b":1}})"),
              R"({"b":1})");
}

TEST_F(JsonValues, NumbersAreCheckedExactly) {
    const auto schema =
        parse(R"({"type":"integer","exclusiveMinimum":-1e1,"maximum":18446744073709551615})");
    for (const std::string& value : words_of("-9 -0.0 0 1.0 10e-1 18446744073709551615"))
        EXPECT_EQ(round_trip(schema, value), value);
    for (const std::string& value :
         words_of("-10 -11 1e-400 1.00000000000000000001 18446744073709551616"))
        EXPECT_THAT(round_trip(schema, value), HasSubstr("error")) << value;
    for (const char* text : {R"({"multipleOf":1e-300})", R"({"enum":[1e400,0]})",
                             R"({"pattern":"^.$","minLength":1})"})
        check_extreme_json(parse(text), "", "", Unions::plain);
}

TEST_F(JsonValues, AnUnpairedSurrogateStaysInJsonAndIsReplacedElsewhere) {
    const std::string text = R"({"\udc00":"\\ud83d \ud83d\ud83d\n\ude00"})";
    EXPECT_EQ(round_trip(parse("{}"), text), text);
    EXPECT_EQ(parse_json_document(R"("\ud83d\uD83D\uDE00\ude00")")->value(),
              "\uFFFD\U0001F600\uFFFD");
    EXPECT_FALSE(parse_json_document("\"\\ud83d\xff\"", {.keeps_surrogates = true}));
}

/// Every call ends in an exception of the standard library.
class ThrowingSchema final : public Schema {
public:
    ThrowingSchema() : Schema(Format::avro, {}) {}
    std::string normalized_text() const override { return text().substr(1); }
    std::string formatted_text(std::string_view) const override { return normalized_text(); }
    std::optional<std::string_view> record_name(std::span<const int32_t>) const override {
        return {};
    }

private:
    void check_reads(const Schema&, Comparison&) const override { (void)normalized_text(); }
    Result<std::string> decode(std::string_view,
                               std::span<const int32_t>,
                               Unions,
                               Conversion&) const override {
        return normalized_text();
    }
    Result<std::string> encode(std::string_view,
                               std::span<const int32_t>,
                               Unions,
                               Conversion&) const override {
        return normalized_text();
    }
};

TEST(SchemaCalls, AnExceptionBecomesAnError) {
    const ThrowingSchema schema;
    for (const auto& result :
         {schema.to_json("", {}, Unions::plain), schema.from_json("", {}, Unions::plain),
          try_normalized_text(schema), try_formatted_text(schema, "")})
        EXPECT_THAT(text_or_error(result), HasSubstr("cannot process the input"));
    EXPECT_FALSE(check_compatibility(schema, ThrowingSchema(), Direction::backward));
}

}  // namespace
}  // namespace ottla::schemas
