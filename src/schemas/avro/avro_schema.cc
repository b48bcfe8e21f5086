// SPDX-License-Identifier: Apache-2.0
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json_document.h"
#include "schemas/avro/types.h"
#include "schemas/parsing.h"

namespace ottla::schemas {

namespace {

class AvroSchema final : public Schema {
public:
    explicit AvroSchema(const SchemaSource& source) : Schema(Format::avro, source.references) {}

    Status parse(const SchemaSource& source) {
        TRY(document_.json, parse_json_document(source.text, {.allows_comments = true}));
        std::vector<const avro::Document*> documents;
        for (const Reference& reference : source.all_references) {
            const auto& other = static_cast<const AvroSchema&>(*reference.schema);
            documents.push_back(&other.document_);
            if (other.root().is_named()) referenced_names_.insert(other.root().name);
        }
        TRY_STATUS(avro::parse_types(document_, documents, source.is_new));
        TRY(std::string printed, print_type(root(), avro::Style::stored, referenced_names_));
        set_text(std::move(printed));
        // Printing only fails by its depth, so after this it succeeds in every style.
        if (!documents.empty()) TRY_STATUS(print_type(root(), avro::Style::stored));
        return {};
    }

    std::string normalized_text() const override {
        return print_type(root(), avro::Style::normalized, referenced_names_).value();
    }
    std::string formatted_text(std::string_view style) const override {
        return style == "resolved" ? print_type(root(), avro::Style::stored).value() : text();
    }
    std::string lookup_key() const override {
        return print_type(root(), avro::Style::lookup).value();
    }
    std::optional<std::string_view> record_name(std::span<const int32_t> /*path*/) const override {
        return root().is_named() ? std::optional(root().label()) : std::nullopt;
    }
    Result<std::string> decode(std::string_view payload,
                               std::span<const int32_t> /*path*/,
                               Unions unions,
                               Conversion& conversion) const override {
        return avro::decode(root(), payload, unions, conversion);
    }
    Result<std::string> encode(std::string_view json,
                               std::span<const int32_t> /*path*/,
                               Unions unions,
                               Conversion& conversion) const override {
        return avro::encode(root(), json, unions, conversion);
    }

private:
    void check_reads(const Schema& writer, Comparison& comparison) const override {
        compare_types(root(), static_cast<const AvroSchema&>(writer).root(), comparison);
    }
    const avro::Type& root() const { return *document_.root; }

    avro::Document document_;
    /// Only the top-level types of references stay names in the stored text.
    std::set<std::string_view> referenced_names_;
};

}  // namespace

Result<SchemaPtr> parse_avro(const SchemaSource& source) {
    auto schema = std::make_shared<AvroSchema>(source);
    TRY_STATUS(schema->parse(source));
    return schema;
}

}  // namespace ottla::schemas
