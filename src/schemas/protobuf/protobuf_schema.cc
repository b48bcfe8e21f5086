// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/base64.h"
#include "base/java_text.h"
#include "schemas/parsing.h"
#include "schemas/protobuf/file.h"

namespace ottla::schemas {

namespace {

Result<protobuf::File> parse_text_or_descriptor(std::string_view text) {
    if (java_trim(text).empty()) return invalid("the schema is empty");
    const std::optional<std::string> bytes = from_any_base64(java_trim(text));
    if (!bytes) return protobuf::parse_file(text);
    TRY(const protobuf::File described, protobuf::read_descriptor(*bytes));
    return protobuf::parse_file(print_file(described));
}

bool find_path(const protobuf::Scope& scope, std::string_view full_name, MessagePath& path) {
    path.push_back(0);
    for (const protobuf::Message& message : scope.messages) {
        if (message.full_name == full_name || find_path(message, full_name, path)) return true;
        ++path.back();
    }
    path.pop_back();
    return false;
}

class ProtobufSchema final : public Schema {
public:
    explicit ProtobufSchema(const SchemaSource& source)
        : Schema(Format::protobuf, source.references) {}

    Status parse(const SchemaSource& source) {
        TRY(file_, parse_text_or_descriptor(source.text));
        std::vector<protobuf::Dependency> dependencies = protobuf::builtin_files();
        for (const Reference& reference : source.all_references) {
            dependencies.push_back(
                {reference.name, &static_cast<const ProtobufSchema&>(*reference.schema).file_});
        }
        TRY_STATUS(protobuf::link(file_, std::move(dependencies), source.is_new));
        set_text(print_file(file_));
        return {};
    }

    std::string normalized_text() const override { return print_normalized(file_); }
    std::string formatted_text(std::string_view style) const override {
        if (style == "serialized") return to_base64(write_descriptor(file_));
        return style == "ignore_extensions" ? print_file(file_, protobuf::Extensions::ignored)
                                            : text();
    }
    std::optional<std::string_view> record_name(std::span<const int32_t> path) const override {
        const auto message = message_at(path);
        if (!message) return std::nullopt;
        return (*message)->full_name;
    }
    std::optional<MessagePath> find_message(std::string_view name) const override {
        if (name.starts_with('.')) name.remove_prefix(1);
        MessagePath path;
        if (find_path(file_, name, path) ||
            find_path(file_, fmt::format("{}.{}", file_.package, name), path))
            return path;
        return std::nullopt;
    }
    Result<std::string> decode(std::string_view payload,
                               std::span<const int32_t> path,
                               Unions /*unions*/,
                               Conversion& conversion) const override {
        TRY(const protobuf::Message* const message, message_at(path));
        return protobuf::decode(*message, payload, conversion);
    }
    Result<std::string> encode(std::string_view json,
                               std::span<const int32_t> path,
                               Unions /*unions*/,
                               Conversion& conversion) const override {
        TRY(const protobuf::Message* const message, message_at(path));
        return protobuf::encode(*message, json, conversion);
    }

private:
    void check_reads(const Schema& writer, Comparison& comparison) const override {
        compare_files(file_, static_cast<const ProtobufSchema&>(writer).file_, comparison);
    }

    Result<const protobuf::Message*> message_at(std::span<const int32_t> path) const {
        if (file_.messages.empty()) return invalid("the schema has no message");
        const protobuf::Message* message = file_.messages.data();
        const protobuf::Scope* scope = &file_;
        for (const int32_t index : path) {
            if (index < 0 || index >= std::ssize(scope->messages))
                return invalid("the schema has no message at the index {}", index);
            scope = message = &scope->messages[static_cast<size_t>(index)];
        }
        return message;
    }

    protobuf::File file_;
};

}  // namespace

Result<SchemaPtr> parse_protobuf(const SchemaSource& source) {
    auto schema = std::make_shared<ProtobufSchema>(source);
    TRY_STATUS(schema->parse(source));
    return schema;
}

}  // namespace ottla::schemas
