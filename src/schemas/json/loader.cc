// SPDX-License-Identifier: Apache-2.0
// Builds the nodes of a JSON schema. The targets of references are loaded from a queue, so the
// recursion is never deeper than a document.
#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "schemas/json/documents.h"
#include "schemas/json/nodes.h"
#include "schemas/json_text.h"
#include "schemas/parsing.h"

namespace ottla::schemas::json {

namespace {

enum class Shape : uint8_t { any, count, number, flag, text, list, object };

struct Keyword {
    std::string_view name;
    /// The part that it belongs to. Annotations have `anything`.
    Kind kind;
    Shape shape;
    Draft first = Draft::v4;
    Draft last = Draft::modern;
};

constexpr auto kKeywords = std::to_array<Keyword>({
    {"title", Kind::anything, Shape::text},
    {"description", Kind::anything, Shape::text},
    {"id", Kind::anything, Shape::text, Draft::v4, Draft::v4},
    {"$id", Kind::anything, Shape::text, Draft::v6},
    {"$schema", Kind::anything, Shape::text},
    {"$defs", Kind::anything, Shape::object, Draft::modern},
    {"readOnly", Kind::anything, Shape::flag, Draft::v7},
    {"writeOnly", Kind::anything, Shape::flag, Draft::v7},
    {"$ref", Kind::reference, Shape::text},
    {"$dynamicRef", Kind::reference, Shape::text, Draft::modern},
    {"$recursiveRef", Kind::reference, Shape::text, Draft::modern},
    {"enum", Kind::enumeration, Shape::list},
    {"const", Kind::constant, Shape::any, Draft::v6},
    {"allOf", Kind::all_of, Shape::list},
    {"anyOf", Kind::any_of, Shape::list},
    {"oneOf", Kind::one_of, Shape::list},
    {"not", Kind::negation, Shape::any},
    {"if", Kind::conditional, Shape::any, Draft::v7},
    {"then", Kind::conditional, Shape::any, Draft::v7},
    {"else", Kind::conditional, Shape::any, Draft::v7},
    {"minLength", Kind::string, Shape::count},
    {"maxLength", Kind::string, Shape::count},
    {"pattern", Kind::string, Shape::text},
    {"format", Kind::string, Shape::text, Draft::v4, Draft::v7},
    {"minimum", Kind::number, Shape::number},
    {"maximum", Kind::number, Shape::number},
    {"multipleOf", Kind::number, Shape::number},
    {"exclusiveMinimum", Kind::number, Shape::flag, Draft::v4, Draft::v4},
    {"exclusiveMaximum", Kind::number, Shape::flag, Draft::v4, Draft::v4},
    {"exclusiveMinimum", Kind::number, Shape::number, Draft::v6},
    {"exclusiveMaximum", Kind::number, Shape::number, Draft::v6},
    {"items", Kind::array, Shape::any},
    {"prefixItems", Kind::array, Shape::list, Draft::modern},
    {"additionalItems", Kind::array, Shape::any, Draft::v4, Draft::v7},
    {"unevaluatedItems", Kind::array, Shape::any, Draft::modern},
    {"minItems", Kind::array, Shape::count},
    {"maxItems", Kind::array, Shape::count},
    {"uniqueItems", Kind::array, Shape::flag},
    {"contains", Kind::array, Shape::any, Draft::v6},
    {"properties", Kind::object, Shape::object},
    {"patternProperties", Kind::object, Shape::object},
    {"additionalProperties", Kind::object, Shape::any},
    {"unevaluatedProperties", Kind::object, Shape::any, Draft::modern},
    {"required", Kind::object, Shape::list},
    {"minProperties", Kind::object, Shape::count},
    {"maxProperties", Kind::object, Shape::count},
    {"propertyNames", Kind::object, Shape::any, Draft::v6},
    {"dependencies", Kind::object, Shape::object, Draft::v4, Draft::v7},
    {"dependentRequired", Kind::object, Shape::object, Draft::modern},
    {"dependentSchemas", Kind::object, Shape::object, Draft::modern},
});

/// Empty if the value has the shape.
std::string_view expected_shape(Shape shape, const Json& value, Draft draft) {
    if (shape == Shape::count && draft == Draft::modern) shape = Shape::number;
    switch (shape) {
        case Shape::count:
            return std::in_range<int32_t>(value.as_integer().value_or(INT64_MAX))
                       ? ""
                       : "a 32-bit integer";
        case Shape::number:
            return value.kind() == Json::Kind::number && value.value().size() <= 1000 ? ""
                                                                                      : "a number";
        case Shape::flag: return value.kind() == Json::Kind::boolean ? "" : "true or false";
        case Shape::text: return value.kind() == Json::Kind::text ? "" : "a string";
        case Shape::list: return value.kind() == Json::Kind::list ? "" : "an array";
        case Shape::object: return value.kind() == Json::Kind::object ? "" : "an object";
        default: return "";
    }
}

size_t combine_hashes(size_t first, size_t second) {
    const std::array<size_t, 2> both{first, second};
    return std::hash<std::string_view>()(
        {reinterpret_cast<const char*>(both.data()), sizeof(both)});
}

/// It goes on after an error and keeps the first, so that loading a subschema always gives a node.
class Loader {
public:
    Loader(Graph& graph, bool is_new) : graph_(graph), is_new_(is_new) {}

    Status run(const Json& root, std::span<const NamedDocument> references) {
        TRY(const Subschema start, documents_.add("", root));
        for (const NamedDocument& other : references)
            TRY_STATUS(documents_.add(other.name, *other.json));
        draft_ = start.draft;
        graph_.root = load(root);
        for (size_t i = 0; i < references_.size() && status_; ++i) {
            const auto [node, text] = references_[i];
            node->children = {load_target(*text)};
        }
        TRY_STATUS(status_);
        for (const auto& [node, text] : references_) {
            const Node*& target = node->children[0];
            for (size_t hops = 0; target->kind == Kind::reference && target != node;
                 target = target->children[0]) {
                if (++hops > kMaxReferenceDepth)
                    return invalid("the $ref {} only leads to other references",
                                   in_quotes(text->value()));
            }
            if (target == node) target = &add(Kind::anything);
        }
        return status_;
    }

private:
    const Node* load_target(const Json& reference) {
        const std::string_view text = reference.value();
        const Subschema target = documents_.resolve(reference);
        if (target.json != nullptr) {
            const Path::Scope scope(path_, {text.substr(text.starts_with("#/") ? 2 : 0)});
            draft_ = target.draft;
            return load(*target.json);
        }
        const bool is_metaschema = text.starts_with("http://json-schema.org/draft") ||
                                   text.starts_with("https://json-schema.org/draft");
        if (is_new_ && !is_metaschema)
            keep(invalid("the $ref {} is neither in the schema nor among its references",
                         in_quotes(text)));
        return &add(Kind::anything);
    }

    const Node* load(const Json& json) {
        if (!status_) return &graph_.nodes.front();
        const Node*& loaded = loaded_[&json];
        if (loaded != nullptr) return loaded;
        if (json.kind() == Json::Kind::object) return loaded = load_object(json);
        if (json.kind() != Json::Kind::boolean)
            reject("a schema, which is an object or a boolean", json);
        Node& node = add(json.is_true() ? Kind::anything : Kind::nothing);
        node.fingerprint = hash_of(json);
        return loaded = &node;
    }

    const Node* load_object(const Json& json) {
        Node& whole = add(Kind::anything);
        // Before 2019-09, a reference hides the keywords beside it.
        const bool is_only_reference = draft_ != Draft::modern && json.find("$ref") != nullptr;
        std::vector<Node*> parts;
        std::vector<Node*> typed;
        if (const Json* const type = json.find("type"); type != nullptr && !is_only_reference)
            parts.push_back(load_type(*type, typed));
        size_t annotations = 0;
        for (size_t i = 0; i < json.keys().size() && status_; ++i) {
            const std::string& key = json.keys()[i];
            const Json& value = json.items()[i];
            const Path::Scope scope(path_, {key});
            const Kind kind =
                is_only_reference && key != "$ref" ? Kind::anything : check_keyword(key, value);
            if (key == "$defs" && draft_ == Draft::modern) load_members(whole, key, value);
            if (kind == Kind::anything && key != "type") annotations += hash_of(key, value);
            if (kind == Kind::anything || !status_) continue;
            if (kind == Kind::conditional && draft_ == Draft::modern && json.find("if") == nullptr)
                continue;
            for (Node* part : parts_for(kind, typed, parts)) {
                apply(*part, key, value, json);
                part->fingerprint += hash_of(key, value);
            }
        }
        Node& node = parts.size() == 1 ? *parts[0] : whole;
        if (parts.size() > 1) {
            whole.kind = Kind::all_of;
            whole.is_implicit = true;
            whole.children.assign(parts.begin(), parts.end());
        }
        node.fingerprint = node.is_implicit ? hash_of(json) : node.fingerprint + annotations;
        const Json* const fallback = node.kind == Kind::reference ? nullptr : json.find("default");
        node.has_default = fallback != nullptr &&
                           (draft_ != Draft::modern || fallback->kind() != Json::Kind::null);
        node.is_connect_bytes = json.text("connect.type") == "bytes";
        return &node;
    }

    /// The nodes that a keyword of this kind applies to: those of its type, or else a part of its own.
    std::vector<Node*> parts_for(Kind kind,
                                 const std::vector<Node*>& typed,
                                 std::vector<Node*>& parts) {
        std::vector<Node*> found;
        for (Node* node : typed) {
            if (node->kind == kind) found.push_back(node);
        }
        if (!found.empty()) return found;
        for (Node* node : parts) {
            if (node->kind == kind && !node->is_implicit && kind != Kind::reference) return {node};
        }
        return {parts.emplace_back(&add(kind))};
    }

    Node* load_type(const Json& type, std::vector<Node*>& typed) {
        const Path::Scope scope(path_, {"type"});
        const bool is_list = type.kind() == Json::Kind::list;
        for (const Json& name : is_list ? std::span(type.items()) : std::span(&type, 1)) {
            const bool is_integer = name.value() == "integer";
            const auto kind = is_integer
                                  ? Kind::number
                                  : static_cast<Kind>(std::ranges::find(kKindNames, name.value()) -
                                                      kKindNames.begin());
            if (kind < Kind::null || kind > Kind::array) {
                reject("null, boolean, string, integer, number, object or array", name);
                break;
            }
            if (std::ranges::count(typed, name.value(), &Node::name) > 0) continue;
            Node& node = *typed.emplace_back(&add(kind));
            node.is_typed = true;
            node.is_integer = is_integer;
            node.fingerprint = hash_of(name);
        }
        if (!is_list && status_) return typed[0];
        Node& choice = add(Kind::any_of);
        choice.is_implicit = true;
        choice.children.assign(typed.begin(), typed.end());
        choice.fingerprint = hash_of(type);
        return &choice;
    }

    Kind check_keyword(std::string_view key, const Json& value) {
        for (const Keyword& keyword : kKeywords) {
            if (keyword.name != key || draft_ < keyword.first || draft_ > keyword.last) continue;
            const std::string_view expected = expected_shape(keyword.shape, value, draft_);
            if (expected.empty()) return keyword.kind;
            if (is_new_) reject(expected, value);
        }
        return Kind::anything;
    }

    void apply(Node& node, std::string_view key, const Json& value, const Json& object) {
        if (key.starts_with("min")) node.minimum = &value;
        if (key.starts_with("max")) node.maximum = &value;
        if (key == "exclusiveMinimum") node.exclusive_minimum = &value;
        if (key == "exclusiveMaximum") node.exclusive_maximum = &value;
        if (key == "multipleOf") node.multiple_of = &value;
        if (key == "multipleOf" && value.as_double() == 0) reject("a number other than 0", value);
        if (key == "pattern") node.pattern = load_pattern(value.value());
        if (key == "const") add_value(node, value);
        if (key == "not") node.children = {load(value)};
        if (key == "required") node.required = load_names(value);
        if (key == "propertyNames") node.each = load(value);
        if (key.starts_with("additional")) load_additional(node, value);
        if (key == "properties" || key == "patternProperties" || key.starts_with("dependen"))
            load_members(node, key, value);
        if (node.is_combination()) load_children(node, value);
        if (node.kind == Kind::reference) references_.emplace_back(&node, &value);
        if (node.kind == Kind::array) apply_to_array(node, key, value, object);
        if (node.kind == Kind::array && node.each != nullptr) node.is_closed = false;
        if (node.kind == Kind::enumeration) {
            for (const Json& item : value.items()) add_value(node, item);
        }
        if (node.kind == Kind::conditional) {
            node.children.resize(3);
            node.children[key == "if" ? 0 : key == "then" ? 1 : 2] = load(value);
        }
    }

    /// A `$ref` may point into a value, which is then copied once for each level.
    void add_value(Node& node, const Json& value) {
        if (!status_) return;
        const size_t bytes =
            sizeof(std::string) + node.values.insert(value_key(value)).first->size();
        graph_.value_bytes += bytes;
        keep(limit_.charge(bytes));
    }

    void apply_to_array(Node& node, std::string_view key, const Json& value, const Json& object) {
        if (key == "uniqueItems") node.has_unique_items = value.is_true();
        if (key == "prefixItems") load_children(node, value);
        if (key == "contains") node.contains = load(value);
        if (key == "contains" && node.is_modern) {
            node.min_contains = object.number("minContains").value_or(node.min_contains);
            node.max_contains = object.number("maxContains").value_or(node.max_contains);
        }
        if (key != "items") return;
        if (!node.is_modern && value.kind() == Json::Kind::list) {
            load_children(node, value);
        } else if (node.is_modern &&
                   (value.kind() == Json::Kind::boolean || object.find("prefixItems") != nullptr)) {
            load_additional(node, value);
        } else {
            node.each = load(value);
        }
    }

    void load_additional(Node& node, const Json& value) {
        if (value.kind() == Json::Kind::boolean) {
            node.is_closed = !value.is_true();
        } else {
            node.additional = load(value);
        }
    }

    void load_children(Node& node, const Json& list) {
        for (const Json& item : list.items()) {
            const Path::Scope scope(path_, {node.children.size()});
            node.children.push_back(load(item));
        }
    }

    void load_members(Node& node, std::string_view key, const Json& object) {
        for (size_t i = 0; i < object.keys().size() && status_; ++i) {
            const std::string& name = object.keys()[i];
            const Json& value = object.items()[i];
            const Path::Scope scope(path_, {name});
            if (key == "dependentRequired" ||
                (key == "dependencies" && value.kind() == Json::Kind::list)) {
                if (NameSet names = load_names(value); !names.empty())
                    node.dependent_names[name] = std::move(names);
                continue;
            }
            const Node* const member = load(value);
            if (key == "properties") node.properties[name] = member;
            if (key == "patternProperties")
                node.pattern_properties.emplace_back(load_pattern(name), member);
            if (key.starts_with("dependen")) node.dependent_schemas[name] = member;
        }
    }

    NameSet load_names(const Json& list) {
        if (list.kind() != Json::Kind::list) reject("an array", list);
        NameSet names;
        for (const Json& name : list.items()) {
            if (name.kind() != Json::Kind::text) reject("a list of strings", name);
            names.insert(name.value());
        }
        return names;
    }

    const Pattern* load_pattern(std::string_view text) {
        const auto [entry, is_first] =
            graph_.patterns.try_emplace(text, text, graph_.pattern_bytes);
        if (is_first) graph_.pattern_bytes += entry->second.memory_size();
        if (is_new_) keep(entry->second.check_syntax());
        return &entry->second;
    }

    /// The order of members does not count.
    size_t hash_of(const Json& value) {
        if (value.items().empty()) return std::hash<std::string>()(print_json(value));
        const auto [entry, is_first] = hashes_.emplace(&value, 0);
        size_t& hash = entry->second;
        for (size_t i = 0; is_first && i < value.items().size(); ++i) {
            hash += value.keys().empty() ? combine_hashes(i, hash_of(value.items()[i]))
                                         : hash_of(value.keys()[i], value.items()[i]);
        }
        return hash;
    }
    size_t hash_of(const std::string& key, const Json& value) {
        return combine_hashes(std::hash<std::string>()(key), hash_of(value));
    }

    Node& add(Kind kind) {
        keep(limit_.charge(sizeof(Node)));
        return graph_.nodes.emplace_back(Node{.kind = kind, .is_modern = draft_ == Draft::modern});
    }

    void reject(std::string_view expected, const Json& found) {
        if (status_)
            status_ = invalid("#{} must be {}, not {}", path_.as_pointer(), expected,
                              describe_json(found));
    }

    void keep(Status status) {
        if (status_) status_ = std::move(status);
    }

    Graph& graph_;
    bool is_new_;
    ExpansionLimit limit_;
    Documents documents_{limit_};
    Draft draft_ = Draft::v7;
    Path path_;
    Status status_;
    std::unordered_map<const Json*, const Node*> loaded_;
    std::unordered_map<const Json*, size_t> hashes_;
    std::vector<std::pair<Node*, const Json*>> references_;
};

}  // namespace

Status load_graph(Graph& graph,
                  const Json& root,
                  std::span<const NamedDocument> references,
                  bool is_new) {
    return Loader(graph, is_new).run(root, references);
}

}  // namespace ottla::schemas::json
