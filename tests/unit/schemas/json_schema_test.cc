// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <string>

#include "tests/unit/schemas/schema_checks.h"

namespace ottla::schemas {

namespace {

using JsonSchemas = FormatTest<Format::json>;

/// An object with these members, in which ' stands for ".
std::string object_of(std::string members) {
    std::ranges::replace(members, '\'', '"');
    return '{' + members + '}';
}
std::string modern(const std::string& members) {
    return object_of("'$schema':'https://json-schema.org/draft/2020-12/schema'," + members);
}

TEST_F(JsonSchemas, KeepsOrderAndNumbersAndTheLastOfARepeatedKey) {
    const auto schema = parse(R"({"z": 1, "title": "T", "z": [1.50, 1e2, -0, 0.0000001]})");
    EXPECT_EQ(schema->text(), R"({"z":[1.50,1E+2,0,1E-7],"title":"T"})");
    EXPECT_EQ(schema->normalized_text(), R"({"title":"T","z":[1.50,1E+2,0,1E-7]})");
    EXPECT_EQ(schema->record_name({}), "T");
}

TEST_F(JsonSchemas, RefusesKeywordsOfTheWrongShape) {
    EXPECT_THAT(error_of(object_of("'properties':{'a':{'type':'text'}}")),
                HasSubstr("#/properties/a/type must be"));
    for (const char* members :
         {"'required':true", "'minLength':1.5", "'pattern':'('", "'items':3", "'multipleOf':0",
          "'$ref':'#/no'", "'$ref':'http://host.invalid/a'"}) {
        EXPECT_NE(error_of(object_of(members)), "accepted") << members;
    }
    EXPECT_EQ(error_of(object_of("'pattern':'(?=a)'")), "accepted");
}

TEST_F(JsonSchemas, CostlyPatternsAreAcceptedWithinBoundedMemory) {
    for (const size_t classes : {30UZ, 2000UZ}) {
        const std::string patterns =
            numbered(",{'pattern':'@" + repeat("\\\\pL", classes) + "'}", 200);
        EXPECT_LT(parse(object_of("'allOf':[{}" + patterns + "]"))->memory_size(),
                  40 * patterns.size() + (20U << 20U));
    }
}

TEST_F(JsonSchemas, LooseningIsCompatibleAndTheReverseHasItsReason) {
    const std::array<const char*, 3> cases[] = {
        {"'maxLength':1", "'maxLength':2", "MAX_LENGTH_DECREASED;"},
        {"'minimum':2", "'minimum':1.5", "MINIMUM_INCREASED;"},
        {"'exclusiveMaximum':1", "'exclusiveMaximum':2", "EXCLUSIVE_MAXIMUM_DECREASED;"},
        {"'multipleOf':0.1", "'multipleOf':0.01", "MULTIPLE_OF_EXPANDED;"},
        {"'pattern':'a'", "'format':'date'", "PATTERN_ADDED;"},
        {"'type':'integer'", "'type':'number'", "TYPE_NARROWED;"},
        {"'type':'null'", "", "TYPE_CHANGED;"},
        {"'type':'string'", "'type':['null','string']", "TYPE_CHANGED;"},
        {"'enum':[1]", "'enum':[2,1]", "ENUM_ARRAY_NARROWED;"},
        {"'type':'string','enum':['a']", "'type':'string','enum':['a','b']",
         "COMBINED_TYPE_SUBSCHEMAS_CHANGED;"},
        {"'type':['null']", "'type':['string','null']", "SUM_TYPE_NARROWED;"},
        {"'allOf':[{'minimum':1},{'maximum':2}]", "'allOf':[{'maximum':2}]",
         "PRODUCT_TYPE_EXTENDED;"},
        {"'oneOf':[{'const':1},{'const':2}]", "'anyOf':[{'const':2},{'const':1}]",
         "COMBINED_TYPE_CHANGED;"},
        {"'not':{'type':'number'}", "'not':{'type':'integer'}", "NOT_TYPE_EXTENDED;"},
        {"'items':{},'uniqueItems':true", "'type':'array'", "SCHEMA_ADDED;UNIQUE_ITEMS_ADDED;"},
        {"'items':[{},{'const':1}]", "'items':[{}]", "ITEM_ADDED_TO_OPEN_CONTENT_MODEL [1];"},
        {"'additionalItems':false", "'additionalItems':{}", "ADDITIONAL_ITEMS_REMOVED;"},
        {"'additionalProperties':{'const':1}", "'type':'object'",
         "ADDITIONAL_PROPERTIES_NARROWED;"},
        {"'properties':{'a':{'const':1}}", "'type':'object'",
         "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL a;"},
        {"'additionalProperties':false", "'additionalProperties':false,'properties':{'a':{}}",
         "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL a;"},
        {"'properties':{'a':{}},'required':['a']", "'properties':{'a':{}}",
         "REQUIRED_ATTRIBUTE_ADDED a;"},
        {"'properties':{'ab':{'type':'integer'}}", "'patternProperties':{'^a':{'type':'number'}}",
         "TYPE_NARROWED ab;PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL ab;"},
        {"'properties':{'a':{'$ref':'#','default':1}},'required':['a']",
         "'properties':{'a':{'$ref':'#'}}", "REQUIRED_ATTRIBUTE_ADDED a;"},
        {"'dependencies':{'a':['b','c'],'d':{}}", "'dependencies':{'a':['b']}",
         "DEPENDENCY_ARRAY_EXTENDED a;DEPENDENCY_SCHEMA_ADDED;"},
    };
    for (const auto& [strict, loose, reason] : cases) {
        EXPECT_EQ(reasons(object_of(strict), object_of(loose)), "") << strict;
        EXPECT_EQ(reasons(object_of(loose), object_of(strict)), reason) << strict;
    }
    EXPECT_EQ(reasons(parse(object_of("'type':'object'")),
                      parse(object_of("'properties':{'a':false}")), Policy::lenient),
              "");
}

TEST_F(JsonSchemas, BranchesPairByMatchingAndNotByPosition) {
    EXPECT_EQ(reasons(object_of("'anyOf':[{'maxLength':1},{'maxLength':5}]"),
                      object_of("'anyOf':[{'maxLength':6},{'maxLength':2}]")),
              "");
    const std::string many = numbered(",{'const':@}", 20'000) + "]";
    EXPECT_EQ(
        reasons(object_of("'oneOf':[{}" + many), object_of("'oneOf':[{},{'const':-1}" + many)), "");
    EXPECT_THAT(reasons(object_of("'oneOf':[false" + many),
                        object_of("'oneOf':[false" + numbered(",{'const':'@'}", 20'000) + "]")),
                HasSubstr("steps"));
}

TEST_F(JsonSchemas, FollowsReferencesThroughCyclesAndOtherDocuments) {
    const auto with_leaf = [](const std::string& type) {
        const auto leaf = parse(object_of("'definitions':{'a/b':{'type':'" + type + "'}}"));
        const auto middle =
            parse(object_of("'$ref':'leaf.json#/definitions/a~1b'"), {{"leaf.json", leaf}});
        return parse(
            object_of("'$id':'http://x.test/s/"
                      "root','properties':{'next':{'$ref':'#'},'n':{'$ref':'./sub/m.json'}}"),
            {{"sub/m.json", middle}});
    };
    EXPECT_EQ(reasons(with_leaf("integer"), with_leaf("number")), "");
    EXPECT_EQ(reasons(with_leaf("number"), with_leaf("integer")), "TYPE_NARROWED n;");
    const std::string doubling =
        modern("'$ref':'#/$defs/d0','$defs':{" +
               numbered("'d@':{'prefixItems':[{'$ref':'#/$defs/d^'},{'$ref':'#/$defs/d^'}]},", 90) +
               "'d90':{}}");
    EXPECT_EQ(reasons(doubling, doubling), "");
}

TEST_F(JsonSchemas, EncodingValidatesTheRecord) {
    const std::array<const char*, 3> cases[] = {
        {"'type':['integer','null']", "1.0", "1.5"},
        {"'multipleOf':0.01", "19.99", "0.001"},
        {"'exclusiveMaximum':9007199254740993", "9007199254740992", "9007199254740993"},
        {"'maxLength':1", R"("é")", R"("ab")"},
        {"'pattern':'^\\\\u0041+$'", R"("AA")", R"("AB")"},
        {"'enum':[{'a':1,'b':10}]", R"({"b":1e1,"a":1.0})", "{}"},
        {"'prefixItems':[true],'items':false", "[1]", "[1,2]"},
        {"'uniqueItems':true", "[1,2]", "[1,1.0]"},
        {"'contains':{'const':1},'minContains':2", "[1,1]", "[1,2]"},
        {"'oneOf':[{'minimum':1},{'maximum':2}]", "3", "1"},
        {"'if':{'minimum':1},'else':{'not':{'const':0}}", "-1", "0"},
        {"'patternProperties':{'^a':{}},'additionalProperties':false", R"({"ab":1})", R"({"b":1})"},
        {"'propertyNames':{'maxLength':1}", R"({"a":1})", R"({"ab":1})"},
        {"'dependentRequired':{'a':['b']}", "{}", R"({"a":1})"},
    };
    for (const auto& [members, valid, wrong] : cases) {
        EXPECT_EQ(round_trip(parse(modern(members)), valid), valid) << members;
        EXPECT_THAT(round_trip(parse(modern(members)), wrong), HasSubstr("error: ")) << members;
    }
    EXPECT_EQ(round_trip(parse(object_of("'items':{'required':['id']}")), "[{}]"),
              "error: field [0].id: it is required but missing");
    EXPECT_THAT(round_trip(parse(object_of("'anyOf':[{'$ref':'#'}]")), "1"),
                HasSubstr("refers to itself"));
}

TEST_F(JsonSchemas, ValuesThatReferencesPointIntoCountTowardsTheLimit) {
    std::string references = "true";
    for (size_t depth = 1; depth < 100; ++depth)
        references += R"(,{"$ref":"#)" + repeat("/const", depth) + "\"}";
    const std::string nested =
        repeat(R"({"const":)", 100) + '"' + std::string(1'000'000, 'x') + '"' + repeat("}", 100);
    EXPECT_THAT(error_of(R"({"allOf":[)" + references + R"(],"const":)" + nested + "}"),
                HasSubstr("64 MiB"));
}

}  // namespace

}  // namespace ottla::schemas
