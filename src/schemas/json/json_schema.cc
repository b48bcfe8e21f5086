// SPDX-License-Identifier: Apache-2.0
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/json_document.h"
#include "schemas/json/nodes.h"
#include "schemas/json_text.h"
#include "schemas/parsing.h"

namespace ottla::schemas {

namespace {

class JsonSchema final : public Schema {
public:
    explicit JsonSchema(const SchemaSource& source) : Schema(Format::json, source.references) {}

    Status parse(const SchemaSource& source) {
        TRY(document_, parse_json_document(source.text));
        set_text(print_json(document_));
        title_ = document_.text("title");
        std::vector<json::NamedDocument> documents;
        documents.reserve(source.all_references.size());
        for (const Reference& reference : source.all_references) {
            documents.push_back(
                {reference.name, &static_cast<const JsonSchema&>(*reference.schema).document_});
        }
        return load_graph(graph_, document_, documents, source.is_new);
    }

    std::string normalized_text() const override {
        return print_json(document_, {.sorts_keys = true});
    }
    std::string formatted_text(std::string_view /*style*/) const override { return text(); }
    std::optional<std::string_view> record_name(std::span<const int32_t> /*path*/) const override {
        return title_;
    }
    Result<std::string> decode(std::string_view payload,
                               std::span<const int32_t> /*path*/,
                               Unions /*unions*/,
                               Conversion& /*conversion*/) const override {
        TRY(const Json value, parse_json_document(payload, {.keeps_surrogates = true}));
        return write_json(value);
    }
    Result<std::string> encode(std::string_view json,
                               std::span<const int32_t> /*path*/,
                               Unions /*unions*/,
                               Conversion& conversion) const override {
        TRY(const Json value, parse_json_document(json, {.keeps_surrogates = true}));
        TRY_STATUS(validate(*graph_.root, value, conversion));
        return write_json(value);
    }
    size_t graph_size() const {
        return graph_.nodes.size() * sizeof(json::Node) + graph_.pattern_bytes + graph_.value_bytes;
    }

private:
    void check_reads(const Schema& writer, Comparison& comparison) const override {
        compare_nodes(*graph_.root, *static_cast<const JsonSchema&>(writer).graph_.root,
                      comparison);
    }

    Json document_;
    std::optional<std::string> title_;
    json::Graph graph_;
};

}  // namespace

size_t json_graph_size(const Schema& schema) {
    return static_cast<const JsonSchema&>(schema).graph_size();
}

Result<SchemaPtr> parse_json_schema(const SchemaSource& source) {
    auto schema = std::make_shared<JsonSchema>(source);
    TRY_STATUS(schema->parse(source));
    return schema;
}

}  // namespace ottla::schemas
