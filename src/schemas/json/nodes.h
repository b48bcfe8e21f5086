// SPDX-License-Identifier: Apache-2.0
// A JSON schema as a graph in which each node has one kind of constraint. A schema object with
// several kinds, such as a type and an enum, becomes an implicit allOf of its parts, and a list of
// types becomes an anyOf. Confluent's compatibility rules are defined on this form. pure
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.h"
#include "schemas/comparison.h"
#include "schemas/json/patterns.h"

namespace ottla::schemas::json {

enum class Kind : uint8_t {
    anything,
    nothing,
    null,
    boolean,
    string,
    number,
    object,
    array,
    enumeration,
    constant,
    negation,
    conditional,
    reference,
    all_of,
    any_of,
    one_of
};

inline constexpr std::array<std::string_view, 16> kKindNames{
    "unconstrained", "false", "null", "boolean", "string", "number", "object", "array",
    "enum",          "const", "not",  "if",      "$ref",   "allOf",  "anyOf",  "oneOf"};

using NameSet = std::set<std::string_view>;

struct Node {
    [[nodiscard]] bool is_combination() const { return kind >= Kind::all_of; }
    [[nodiscard]] std::string_view name() const {
        return is_integer ? "integer" : kKindNames[static_cast<size_t>(kind)];
    }

    Kind kind = Kind::anything;
    /// Without a `type`, the constraints of a kind let values of other types pass.
    bool is_typed = false;
    bool is_integer = false;
    bool is_implicit = false;
    bool is_modern = false;
    bool has_default = false;
    /// Kafka Connect writes a decimal as a string or a number, and marks both as bytes.
    bool is_connect_bytes = false;
    /// Equal for nodes that are written alike.
    size_t fingerprint = 0;

    /// Bounds on a number, or on the size of a string, an array or an object. Null if absent.
    const Json* minimum = nullptr;
    const Json* maximum = nullptr;
    const Json* exclusive_minimum = nullptr;
    const Json* exclusive_maximum = nullptr;
    const Json* multiple_of = nullptr;
    const Pattern* pattern = nullptr;
    /// The values of an enum or a const, as `value_key` prints them.
    std::set<std::string> values;

    /// The branches of a combination, the items of a tuple, the target of `not` or `$ref`, or `if`,
    /// `then` and `else`. Only the last three can be null. A target is never a reference.
    std::vector<const Node*> children;
    /// The schema of every item of an array, or of every property name.
    const Node* each = nullptr;
    const Node* contains = nullptr;
    double min_contains = 1;
    double max_contains = std::numeric_limits<double>::infinity();
    bool has_unique_items = false;
    /// What applies to items and properties that are not listed.
    bool is_closed = false;
    const Node* additional = nullptr;

    std::map<std::string_view, const Node*> properties;
    std::vector<std::pair<const Pattern*, const Node*>> pattern_properties;
    NameSet required;
    std::map<std::string_view, NameSet> dependent_names;
    std::map<std::string_view, const Node*> dependent_schemas;
};

/// The nodes point into the documents that they were loaded from.
struct Graph {
    std::deque<Node> nodes;
    std::map<std::string_view, Pattern> patterns;
    size_t pattern_bytes = 0;
    /// Of Node::values.
    size_t value_bytes = 0;
    const Node* root = nullptr;
};

struct NamedDocument {
    std::string_view name;
    const Json* json = nullptr;
};

/// Unless `is_new`, a `$ref` that leads nowhere allows any value: another registry may have fetched it.
Status load_graph(Graph& graph,
                  const Json& root,
                  std::span<const NamedDocument> references,
                  bool is_new);

void compare_nodes(const Node& reader, const Node& writer, Comparison& comparison);

Status validate(const Node& node, const Json& value, Conversion& conversion);
/// Equal for values that JSON Schema treats as equal.
std::string value_key(const Json& value);
/// Exact for decimal fractions.
bool is_multiple(const Json& number, const Json& divisor);

}  // namespace ottla::schemas::json
