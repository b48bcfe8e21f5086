// SPDX-License-Identifier: Apache-2.0
// Prints a type as Apache Avro's Schema.toString() does.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/java_text.h"
#include "schemas/avro/types.h"
#include "schemas/json_text.h"
#include "schemas/parsing.h"

namespace ottla::schemas::avro {

namespace {

constexpr size_t kMaxTypeDepth = 500;

using Keys = std::vector<std::string_view>;

/// The properties of a valid logical type, which come first in the normalized text.
Keys logical_type_keys(const Type& type) {
    if (type.scale > 0) return {"logicalType", "precision", "scale"};
    if (type.precision > 0) return {"logicalType", "precision"};
    Keys names;
    if (type.kind == Kind::int32) names = {"date", "time-millis"};
    if (type.kind == Kind::bytes) names = {"big-decimal"};
    if (type.kind == Kind::string || type.size == 16) names = {"uuid"};
    if (type.size == 12) names = {"duration"};
    if (type.kind == Kind::int64) {
        names = {"time-micros",          "timestamp-millis",       "timestamp-micros",
                 "timestamp-nanos",      "local-timestamp-millis", "local-timestamp-micros",
                 "local-timestamp-nanos"};
    }
    return std::ranges::count(names, type.source->text("logicalType").value_or("")) > 0
               ? Keys{"logicalType"}
               : Keys{};
}

std::string name_within(std::string_view name, std::string_view space) {
    const bool is_short = namespace_of(name) == space && !find_kind(short_name(name));
    return jackson_string(is_short ? short_name(name) : name);
}

class TypePrinter {
public:
    TypePrinter(Style style, std::set<std::string_view> known_names)
        : style_(style),
          json_style_{JsonStyle::Numbers::floating, style != Style::stored},
          known_names_(std::move(known_names)) {}

    Result<std::string> run(const Type& type) {
        print(type, "", 0);
        if (is_too_deep_)
            return invalid("the types are nested more than {} levels deep", kMaxTypeDepth);
        return std::move(out_);
    }

private:
    void print(const Type& type, std::string_view space, size_t depth) {
        if (depth > kMaxTypeDepth) {
            is_too_deep_ = true;
        } else if (type.is_named()) {
            print_named(type, space, depth);
        } else if (type.kind == Kind::choice) {
            print_list(type.children,
                       [&](const Type* branch) { print(*branch, space, depth + 1); });
        } else if (const std::string rest = properties(type);
                   type.children.empty() && rest.empty()) {
            out_ += jackson_string(type.kind_name());
        } else {
            out_ += "{\"type\":" + jackson_string(type.kind_name());
            for (const Type* element : type.children) {
                out_ += type.kind == Kind::array ? ",\"items\":" : ",\"values\":";
                print(*element, space, depth + 1);
            }
            out_ += rest + '}';
        }
    }

    void print_named(const Type& type, std::string_view outer_space, size_t depth) {
        if (!known_names_.insert(type.name).second || (style_ == Style::signature && depth > 0)) {
            out_ += name_within(type.name, outer_space);
            return;
        }
        const std::string_view space = namespace_of(type.name);
        out_ += "{\"type\":" + jackson_string(style_ == Style::stored
                                                  ? type.source->find("type")->value()
                                                  : type.kind_name());
        print_text("name", short_name(type.name));
        if (space != outer_space) print_text("namespace", space);
        if (style_ != Style::normalized || type.source->text("doc") != "") print_doc(*type.source);
        if (type.kind == Kind::record) {
            out_ += ",\"fields\":";
            print_list(type.fields, [&](const Field& field) { print_field(field, space, depth); });
        } else if (type.kind == Kind::enumeration) {
            out_ += ",\"symbols\":";
            print_list(type.symbols,
                       [&](std::string_view symbol) { out_ += jackson_string(symbol); });
            if (type.has_default_symbol)
                print_text("default", type.source->find("default")->value());
        } else {
            out_ += fmt::format(",\"size\":{}", type.size);
        }
        out_ += properties(type);
        print_aliases(type.aliases, space);
        out_ += '}';
    }

    void print_field(const Field& field, std::string_view space, size_t depth) {
        out_ += "{\"name\":" + jackson_string(field.name) + ",\"type\":";
        print(*field.type, space, depth + 1);
        print_doc(*field.source);
        if (field.default_value != nullptr)
            out_ += ",\"default\":" + default_text(*field.type, *field.default_value);
        const std::string order = ascii_lower(field.source->text("order").value_or("ascending"));
        if (order != "ascending") print_text("order", order);
        print_aliases(field.aliases, std::nullopt);
        out_ +=
            members_except(*field.source, {"name", "type", "doc", "default", "order", "aliases"}) +
            '}';
    }

    /// Normalizing gives each number the type of its field, so 1 becomes 1.0 for a double.
    std::string default_text(const Type& type, const Json& value) const {
        const bool is_normalized = style_ == Style::normalized;
        const bool is_floating = type.kind == Kind::float32 || type.kind == Kind::float64;
        const std::optional<double> number =
            is_floating ? parse_double(value.value()) : std::nullopt;
        if (number && is_normalized && type.kind == Kind::float32)
            return java_number(static_cast<float>(*number));
        if (number && (is_normalized || value.kind() == Json::Kind::text))
            return java_number(*number);
        if (is_normalized && type.kind == Kind::choice && !type.children.empty() &&
            value.kind() != Json::Kind::text) {
            return default_text(*type.children[0], value);
        }
        const bool is_object = value.kind() == Json::Kind::object;
        if (!is_normalized || value.items().empty() || is_object == (type.kind == Kind::array))
            return print_json(value, json_style_);
        std::string text;
        for (const size_t i : member_order(value, is_object)) {
            const Type* element = type.children.empty() ? nullptr : type.children[0];
            if (type.kind == Kind::record && type.find(value.keys()[i]))
                element = type.fields[*type.find(value.keys()[i])].type;
            if (!text.empty()) text += ',';
            if (is_object) text += jackson_string(value.keys()[i]) + ':';
            const Json& item = value.items()[i];
            text += element == nullptr || item.kind() == Json::Kind::text
                        ? print_json(item, json_style_)
                        : default_text(*element, item);
        }
        return is_object ? '{' + text + '}' : '[' + text + ']';
    }

    std::string properties(const Type& type) const {
        if (type.source->keys().empty()) return {};
        Keys skipped{"type",  "name",   "namespace", "doc",  "fields",
                     "items", "values", "symbols",   "size", "aliases"};
        if (type.kind == Kind::enumeration) skipped.emplace_back("default");
        std::string text;
        for (const std::string_view key :
             style_ == Style::normalized ? logical_type_keys(type) : Keys{}) {
            text += fmt::format(",\"{}\":{}", key, print_json(*type.source->find(key)));
            skipped.push_back(key);
        }
        return text + members_except(*type.source, skipped);
    }

    std::string members_except(const Json& object, const Keys& skipped) const {
        std::string text;
        for (const size_t i : member_order(object, json_style_.sorts_keys)) {
            if (std::ranges::count(skipped, object.keys()[i]) > 0) continue;
            text += ',' + jackson_string(object.keys()[i]) + ':' +
                    print_json(object.items()[i], json_style_);
        }
        return text;
    }

    void print_aliases(std::vector<std::string> aliases, std::optional<std::string_view> space) {
        if (aliases.empty() || style_ == Style::signature) return;
        if (style_ != Style::stored) std::ranges::sort(aliases);
        out_ += ",\"aliases\":";
        print_list(aliases, [&](const std::string& alias) {
            out_ += space ? name_within(alias, *space) : jackson_string(alias);
        });
    }

    void print_doc(const Json& object) {
        if (style_ == Style::signature) return;
        if (const std::optional<std::string> doc = object.text("doc")) print_text("doc", *doc);
    }

    void print_text(std::string_view key, std::string_view value) {
        out_ += fmt::format(",\"{}\":{}", key, jackson_string(value));
    }

    void print_list(const auto& items, const auto& print_item) {
        out_ += '[';
        for (const auto& item : items) {
            if (&item != items.data()) out_ += ',';
            print_item(item);
        }
        out_ += ']';
    }

    Style style_;
    JsonStyle json_style_;
    std::set<std::string_view> known_names_;
    std::string out_;
    bool is_too_deep_ = false;
};

}  // namespace

Result<std::string> print_type(const Type& type,
                               Style style,
                               std::set<std::string_view> known_names) {
    return TypePrinter(style, std::move(known_names)).run(type);
}

}  // namespace ottla::schemas::avro
