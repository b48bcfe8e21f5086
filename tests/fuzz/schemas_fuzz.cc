// SPDX-License-Identifier: Apache-2.0
// Every parser, comparison and converter of src/schemas. The first byte chooses Avro, JSON Schema,
// Protobuf text or a descriptor. Then come a schema, "||", and bytes that are tried as a record, as
// its JSON, and as a second schema that references the first.
#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "base/base64.h"
#include "base/json_document.h"
#include "ottla/buffer.h"
#include "ottla/check.h"
#include "schemas/difference.h"
#include "schemas/wire.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

namespace {

void fuzz_records(const schemas::Schema& schema, std::string_view bytes) {
    const auto encoded = schemas::encode_framed(schema, 1, bytes);
    for (const auto unions : {schemas::Unions::wrapped, schemas::Unions::plain}) {
        const auto json = schemas::decode_framed(schema, {encoded ? *encoded : bytes}, unions);
        if (json) CHECK(parse_json_document(*json).has_value(), "a decoder writes JSON");
        // Protobuf schemas may use a number twice, or give a well-known type other fields.
        if (!encoded || json || schema.format() == schemas::Format::protobuf) continue;
        CHECK(json.error().code == ErrorCode::message_too_large, "what was encoded can be decoded");
    }
}

}  // namespace

void fuzz_schemas(std::span<const std::byte> input) {
    if (input.empty()) return;
    const int choice = std::to_integer<int>(input[0]) % 4;
    const auto format = static_cast<schemas::Format>(std::min(choice, 2));
    const std::string_view rest = as_text(input.subspan(1));
    const std::string_view first = rest.substr(0, rest.find("||"));
    const std::string_view second = rest.substr(std::min(first.size() + 2, rest.size()));
    // This accepts more than a registration does, and all of it must be safe to use.
    const auto parsed = parse_schema(format, choice == 3 ? to_base64(first) : first, {},
                                     schemas::Validation::stored_schema);
    if (!parsed) return;
    const schemas::Schema& schema = **parsed;
    for (const std::string& text :
         {schema.text(), schema.normalized_text(), schema.formatted_text("serialized")}) {
        if (const auto again = parse_schema(format, text))
            (void)describe_difference(schema, **again);
    }
    fuzz_records(schema, second);
    if (const auto other = parse_schema(format, second, {{"first", *parsed}})) {
        CHECK(!(*other)->lookup_key().empty(), "a schema has a key");
        (void)describe_difference(schema, **other);
    }
}

}  // namespace ottla
