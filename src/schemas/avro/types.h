// SPDX-License-Identifier: Apache-2.0
// The types of an Avro schema, and what can be done with them. They form a graph, with cycles
// through records. Each type points into the JSON that declared it, where its documentation, defaults
// and other properties stay. pure
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "schemas/comparison.h"
#include "schemas/schema.h"

namespace ottla::schemas::avro {

enum class Kind : uint8_t {
    null,
    boolean,
    int32,
    int64,
    float32,
    float64,
    bytes,
    string,
    array,
    map,
    choice,
    record,
    enumeration,
    fixed
};

inline constexpr std::array<std::string_view, 14> kKindNames{
    "null",   "boolean", "int", "long",  "float",  "double", "bytes",
    "string", "array",   "map", "union", "record", "enum",   "fixed"};

inline std::optional<Kind> find_kind(std::string_view name) {
    const auto* const found = std::ranges::find(kKindNames, name);
    if (found == kKindNames.end()) return std::nullopt;
    return static_cast<Kind>(found - kKindNames.begin());
}

inline std::string_view short_name(std::string_view full_name) {
    return full_name.substr(full_name.rfind('.') + 1);
}

inline std::string_view namespace_of(std::string_view full_name) {
    const size_t dot = full_name.rfind('.');
    return full_name.substr(0, dot == std::string_view::npos ? 0 : dot);
}

struct Type;

struct Field {
    const Json* source = nullptr;
    std::string_view name;
    const Type* type = nullptr;
    const Json* default_value = nullptr;
    std::vector<std::string> aliases;
};

struct Type {
    [[nodiscard]] bool is_named() const { return kind >= Kind::record; }
    [[nodiscard]] std::string_view kind_name() const {
        return kKindNames[static_cast<size_t>(kind)];
    }
    /// What identifies it among the branches of a union.
    [[nodiscard]] std::string_view label() const { return is_named() ? name : kind_name(); }
    [[nodiscard]] std::optional<size_t> find(std::string_view member) const {
        const auto found = positions.find(member);
        return found == positions.end() ? std::nullopt : std::optional(found->second);
    }

    Kind kind = Kind::null;
    const Json* source = nullptr;
    /// The name and the aliases have their namespaces.
    std::string name;
    std::vector<std::string> aliases;
    /// The branches of a union, or the element of an array or a map.
    std::vector<const Type*> children;
    std::vector<Field> fields;
    std::vector<std::string_view> symbols;
    /// Of the fields, the symbols or the branches, by name.
    std::map<std::string_view, size_t> positions;
    bool has_default_symbol = false;
    size_t size = 0;
    std::string_view logical_type;
    /// Zero unless it is a valid decimal.
    size_t precision = 0;
    size_t scale = 0;
};

/// The types that one text declares. It must not move once it is parsed.
struct Document {
    Json json;
    std::deque<Type> types;
    const Type* root = nullptr;
};

/// Builds the types of `document.json`. Unless `is_new`, names and defaults are not checked.
Status parse_types(Document& document, std::span<const Document* const> references, bool is_new);

enum class Style : uint8_t {
    stored,
    normalized,
    lookup,     ///< properties and aliases are sorted
    signature,  ///< what two definitions of one name must agree on; other named types are only named
};

/// The types in `known_names` are named, and others are defined where they are first used.
Result<std::string> print_type(const Type& type,
                               Style style,
                               std::set<std::string_view> known_names = {});

/// The rules of schema resolution, as Apache Avro's SchemaCompatibility applies them.
void compare_types(const Type& reader, const Type& writer, Comparison& comparison);

Result<std::string> decode(const Type& type,
                           std::string_view payload,
                           Unions unions,
                           Conversion& conversion);
Result<std::string> encode(const Type& type,
                           std::string_view json,
                           Unions unions,
                           Conversion& conversion);

}  // namespace ottla::schemas::avro
