// SPDX-License-Identifier: Apache-2.0
#include "schemas/schema.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <unordered_map>
#include <utility>

#include "base/exceptions.h"
#include "base/java_text.h"
#include "base/printable.h"
#include "schemas/comparison.h"
#include "schemas/conversion.h"
#include "schemas/parsing.h"
#include "schemas/printing.h"

namespace ottla::schemas {

namespace {

constexpr std::array<std::string_view, 3> kFormatNames{"AVRO", "JSON", "PROTOBUF"};
constexpr size_t kMaxReferencedBytes = size_t{16} << 20;

class ReferenceWalk {
public:
    explicit ReferenceWalk(Format format) : format_(format) {}

    /// Returns the length of the longest chain. The referenced schemas have passed this check,
    /// which bounds the recursion.
    Result<size_t> add(const std::vector<Reference>& references) {
        size_t height = 0;
        for (const Reference& reference : references) {
            const Schema* const schema = reference.schema.get();
            if (schema->format() != format_) {
                return invalid("the reference {} is of type {}, not {}", in_quotes(reference.name),
                               format_name(schema->format()), format_name(format_));
            }
            Visit& visit = visits_[schema];
            if (visit.names.empty()) {
                TRY(visit.height, add(schema->references()));
            }
            height = std::max(height, visit.height + 1);
            if (!visit.names.insert(reference.name).second) continue;
            all_.push_back(reference);
            bytes_ += schema->text().size();
            if (all_.size() > kMaxReferencedSchemas || bytes_ > kMaxReferencedBytes) {
                return fail(ErrorCode::message_too_large,
                            fmt::format("the references reach more than {} schemas or {} bytes",
                                        kMaxReferencedSchemas, kMaxReferencedBytes));
            }
        }
        if (height <= kMaxReferenceDepth) return height;
        return invalid("the references are more than {} levels deep", kMaxReferenceDepth);
    }
    std::vector<Reference> take() { return std::move(all_); }

private:
    struct Visit {
        size_t height = 0;
        std::set<std::string_view> names;
    };

    Format format_;
    std::unordered_map<const Schema*, Visit> visits_;
    std::vector<Reference> all_;
    size_t bytes_ = 0;
};

Result<SchemaPtr> parse_source(Format format, const SchemaSource& source) {
    if (source.text.size() > kMaxSchemaBytes) {
        return fail(ErrorCode::message_too_large,
                    fmt::format("the schema is larger than {} bytes", kMaxSchemaBytes));
    }
    return catch_exceptions(ErrorCode::malformed, [&] {
        if (format == Format::avro) return parse_avro(source);
        return format == Format::json ? parse_json_schema(source) : parse_protobuf(source);
    });
}

}  // namespace

std::string_view format_name(Format format) { return kFormatNames[static_cast<size_t>(format)]; }

std::optional<Format> parse_format(std::string_view name) {
    const auto* const found = std::ranges::find(kFormatNames, name);
    if (found == kFormatNames.end()) return std::nullopt;
    return static_cast<Format>(found - kFormatNames.begin());
}

std::string Incompatibility::message() const {
    return fmt::format("{{errorType:'{}', description:'{} (path '{}')'}}", kind, description, path);
}

Schema::Schema(Format format, std::vector<Reference> references)
    : format_(format), references_(std::move(references)) {}

void Schema::set_text(std::string text) { text_ = std::move(text); }

size_t Schema::memory_size() const {
    return 4096 + 40 * text_.size() + (format_ == Format::json ? json_graph_size(*this) : 0);
}

std::optional<MessagePath> Schema::find_message(std::string_view /*name*/) const {
    return std::nullopt;
}

Result<std::string> Schema::to_json(std::string_view payload,
                                    std::span<const int32_t> path,
                                    Unions unions,
                                    size_t* work) const {
    Conversion conversion(payload.size());
    Result<std::string> converted = catch_exceptions(
        ErrorCode::malformed, [&] { return decode(payload, path, unions, conversion); });
    if (work != nullptr) *work += conversion.work();
    return converted;
}

Result<std::string> Schema::from_json(std::string_view json,
                                      std::span<const int32_t> path,
                                      Unions unions,
                                      size_t* work) const {
    Conversion conversion(json.size());
    Result<std::string> converted = catch_exceptions(
        ErrorCode::malformed, [&] { return encode(json, path, unions, conversion); });
    if (work != nullptr) *work += conversion.work();
    return converted;
}

Result<SchemaPtr> parse_schema(Format format,
                               std::string_view text,
                               std::vector<Reference> references,
                               Validation validation) {
    ReferenceWalk walk(format);
    TRY_STATUS(walk.add(references));
    SchemaSource source{without_byte_order_mark(text), std::move(references), walk.take(),
                        validation == Validation::new_schema};
    TRY(SchemaPtr schema, parse_source(format, source));
    if (source.is_new && schema->text() != text) {
        // The printed text can be longer or deeper than the input, and must be readable once stored.
        source.text = schema->text();
        TRY_STATUS(parse_source(format, source));
    }
    return schema;
}

Result<std::vector<Incompatibility>> check_compatibility(const Schema& new_schema,
                                                         const Schema& old_schema,
                                                         Direction direction,
                                                         Policy policy) {
    Comparison comparison(direction, policy);
    return catch_exceptions(ErrorCode::malformed, [&] {
        return direction == Direction::backward ? comparison.run(new_schema, old_schema)
                                                : comparison.run(old_schema, new_schema);
    });
}

Result<std::string> try_normalized_text(const Schema& schema) {
    return catch_exceptions(ErrorCode::malformed,
                            [&] { return Result<std::string>(schema.normalized_text()); });
}

Result<std::string> try_formatted_text(const Schema& schema, std::string_view style) {
    return catch_exceptions(ErrorCode::malformed,
                            [&] { return Result<std::string>(schema.formatted_text(style)); });
}

}  // namespace ottla::schemas
