// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "schemas/avro/types.h"

namespace ottla::schemas::avro {

namespace {

bool is_promotion(Kind reader, Kind writer) {
    const auto is_text = [](Kind kind) { return kind == Kind::bytes || kind == Kind::string; };
    return (is_text(reader) && is_text(writer)) ||
           (Kind::int32 <= writer && writer < reader && reader <= Kind::float64);
}

/// Reports at the current path if no branch of the reader reads `writer`, which is not a union.
void find_branch(const Type& reader, const Type& writer, Comparison& comparison) {
    const auto reads = [&](const Type* branch) {
        return comparison.trial([&] { compare_types(*branch, writer, comparison); });
    };
    if (!comparison.step(writer.label())) return;
    const std::optional<size_t> same = reader.find(writer.label());
    if ((same && reads(reader.children[*same])) || std::ranges::any_of(reader.children, reads))
        return;
    comparison.report("MISSING_UNION_BRANCH",
                      "can be {0} in {writer}, which no branch of the union in {reader} can read",
                      writer.label());
    if (same)
        comparison.refine([&] { compare_types(*reader.children[*same], writer, comparison); });
}

void compare_field(const Field& field, const Type& writer, Comparison& comparison) {
    std::optional<size_t> match = writer.find(field.name);
    for (const std::string& alias : field.aliases) {
        const std::optional<size_t> other =
            comparison.step(alias) ? writer.find(alias) : std::nullopt;
        if (other && match) {
            return comparison.report(
                "NAME_MISMATCH",
                "of {reader} matches a second field of {writer} by its alias '{0}'", alias);
        }
        if (other) match = other;
    }
    if (match) {
        const Path::Scope path(comparison.path(), {"type"});
        compare_types(*field.type, *writer.fields[*match].type, comparison);
    } else if (field.default_value == nullptr) {
        comparison.report("READER_FIELD_MISSING_DEFAULT_VALUE",
                          "has no default value in {reader} and is missing in {writer}");
    }
}

void compare_members(const Type& reader, const Type& writer, Comparison& comparison) {
    for (size_t i = 0; i < reader.fields.size() && comparison.step(reader.fields[i].name); ++i) {
        const Path::Scope path(comparison.path(), {"fields", i});
        const Path::Scope field(comparison.field(), {reader.fields[i].name});
        compare_field(reader.fields[i], writer, comparison);
    }
    if (reader.size != writer.size) {
        const Path::Scope path(comparison.path(), {"size"});
        comparison.report("FIXED_SIZE_MISMATCH", "has {0} bytes in {reader} and {1} in {writer}",
                          std::to_string(reader.size), std::to_string(writer.size));
    }
    if (reader.has_default_symbol) return;
    std::string missing;
    for (const std::string_view symbol : writer.symbols) {
        if (comparison.step(symbol) && !reader.find(symbol))
            missing.append(missing.empty() ? "" : ", ").append(symbol);
    }
    if (missing.empty()) return;
    const Path::Scope path(comparison.path(), {"symbols"});
    comparison.report(
        "MISSING_ENUM_SYMBOLS",
        "can be {0} in {writer}, but the enum in {reader} has neither that nor a default", missing);
}

void compare_contents(const Type& reader, const Type& writer, Comparison& comparison) {
    if (writer.is_named()) return compare_members(reader, writer, comparison);
    if (writer.kind != Kind::choice) {
        const Path::Scope path(comparison.path(),
                               {reader.kind == Kind::array ? "items" : "values"});
        const Path::Scope field(comparison.field(), {"[]"});
        return compare_types(*reader.children[0], *writer.children[0], comparison);
    }
    for (size_t i = 0; i < writer.children.size(); ++i) {
        const Path::Scope path(comparison.path(), {i});
        compare_types(reader, *writer.children[i], comparison);
    }
}

}  // namespace

void compare_types(const Type& reader, const Type& writer, Comparison& comparison) {
    if (&reader == &writer ||
        !comparison.step((1 + reader.aliases.size()) * (1 + writer.name.size() / 16)))
        return;
    if (reader.kind != writer.kind && writer.kind != Kind::choice) {
        if (reader.kind == Kind::choice) return find_branch(reader, writer, comparison);
        if (is_promotion(reader.kind, writer.kind)) return;
        return comparison.report("TYPE_MISMATCH",
                                 "is {0} in {reader}, which cannot read the {1} of {writer}",
                                 reader.kind_name(), writer.kind_name());
    }
    if (writer.kind <= Kind::string) return;
    if (writer.is_named() && short_name(reader.name) != short_name(writer.name) &&
        std::ranges::count(reader.aliases, writer.name) == 0) {
        const Path::Scope path(comparison.path(), {"name"});
        comparison.report("NAME_MISMATCH",
                          "has the type {0} in {reader}, without an alias for {1} of {writer}",
                          reader.name, writer.name);
    }
    comparison.visit(&reader, &writer, [&] { compare_contents(reader, writer, comparison); });
}

}  // namespace ottla::schemas::avro
