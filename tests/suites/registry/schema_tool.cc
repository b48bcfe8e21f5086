// SPDX-License-Identifier: Apache-2.0
// Exposes src/schemas to the differential tests. Each line of input is a JSON object with "type" and
// "schema", and perhaps "references", "format", "old", "old_references", "decode" and "encode". Each
// line of output has the results, or an "error".
#include <iostream>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/base64.h"
#include "base/json_document.h"
#include "base/json_writer.h"
#include "schemas/schema.h"

namespace ottla::schemas {

namespace {

Result<SchemaPtr> parse_member(const Json& request,
                               std::string_view key,
                               std::string_view references_key) {
    const Format format = parse_format(request.text("type").value()).value();
    std::vector<Reference> references;
    const Json* const texts = request.find(references_key);
    for (size_t i = 0; texts != nullptr && i < texts->keys().size(); ++i) {
        TRY(SchemaPtr schema, parse_schema(format, texts->items()[i].value(), references));
        references.push_back({texts->keys()[i], std::move(schema)});
    }
    return parse_schema(format, request.text(key).value(), references);
}

Status respond(const Json& request, JsonWriter& out) {
    TRY(const SchemaPtr schema, parse_member(request, "schema", "references"));
    out.key("text").text(schema->text()).key("normalized").text(schema->normalized_text());
    if (const auto style = request.text("format"))
        out.key("formatted").text(schema->formatted_text(*style));
    if (const auto payload = request.text("decode")) {
        TRY(const std::string json,
            schema->to_json(from_base64(*payload).value(), {}, Unions::wrapped));
        out.key("decoded").text(json);
    }
    if (const auto json = request.text("encode")) {
        TRY(const std::string payload, schema->from_json(*json, {}, Unions::wrapped));
        out.key("encoded").text(to_base64(payload));
    }
    if (!request.text("old")) return {};
    TRY(const SchemaPtr old, parse_member(request, "old", "old_references"));
    for (const Direction direction : {Direction::backward, Direction::forward}) {
        TRY(const auto reasons, check_compatibility(*schema, *old, direction));
        out.key(direction == Direction::backward ? "backward" : "forward").open('[');
        for (const Incompatibility& reason : reasons) out.text(reason.kind);
        out.close(']');
    }
    return {};
}

}  // namespace

}  // namespace ottla::schemas

int main() {
    for (std::string line; std::getline(std::cin, line);) {
        ottla::JsonWriter out;
        const ottla::Status status =
            ottla::schemas::respond(ottla::parse_json_document(line).value(), out.open('{'));
        if (!status) out.key("error").text(status.error().detail);
        std::cout << out.close('}').take() << '\n';
    }
}
