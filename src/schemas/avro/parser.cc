// SPDX-License-Identifier: Apache-2.0
// Accepts what Apache Avro's Java parser accepts. That includes a name that is used before its
// definition, and a definition that is repeated exactly.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/java_text.h"
#include "base/printable.h"
#include "schemas/avro/types.h"
#include "schemas/json_text.h"
#include "schemas/parsing.h"

namespace ottla::schemas::avro {

namespace {

bool is_identifier(std::string_view name) {
    const auto is_letter = [](char c) {
        return c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    };
    return !name.empty() && is_letter(name[0]) && std::ranges::all_of(name, [&](char c) {
        return is_letter(c) || (c >= '0' && c <= '9');
    });
}

bool is_primitive(std::string_view name) {
    return find_kind(name).value_or(Kind::record) <= Kind::string;
}

Result<const Json*> required_member(const Json& object, std::string_view key, Json::Kind kind) {
    const Json* const member = object.find(key);
    if (member != nullptr && member->kind() == kind) return member;
    return invalid("\"{}\" must be {} in {}", key,
                   kind == Json::Kind::text ? "a string" : "an array",
                   printable(print_json(object), 120));
}

void read_decimal(Type& type) {
    if (type.logical_type != "decimal") return;
    const int64_t precision = type.source->integer("precision").value_or(0);
    const int64_t scale = type.source->integer("scale").value_or(0);
    constexpr double kDigitsPerBit = 0.30102999566398;
    const double capacity = type.kind == Kind::bytes
                                ? INT32_MAX
                                : (8 * static_cast<double>(type.size) - 1) * kDigitsPerBit;
    if (scale < 0 || scale > precision || static_cast<double>(precision) > capacity) return;
    type.precision = static_cast<size_t>(precision);
    type.scale = static_cast<size_t>(scale);
}

class TypeParser {
public:
    TypeParser(Document& document, bool is_new) : document_(document), is_new_(is_new) {}

    Status run(std::span<const Document* const> references) {
        for (const Document* reference : references) {
            for (const Type& type : reference->types) {
                if (type.is_named()) define(type);
            }
        }
        TRY_STATUS(parse(document_.json, "", document_.root));
        for (const auto& [name, slot] : forward_uses_) {
            const auto found = named_.find(name);
            if (found == named_.end())
                return invalid("the type {} is not defined", in_quotes(name));
            *slot = found->second;
        }
        for (Type& type : document_.types) {
            if (type.kind == Kind::choice) TRY_STATUS(index_branches(type));
            for (const Field& field : type.fields) TRY_STATUS(check_default(field));
        }
        // The first definition may be far longer than its repetitions, so it is printed only once.
        std::map<std::string_view, Result<std::string>> signatures;
        for (const Type* repeated : repeated_) {
            const auto [first, is_new] = signatures.try_emplace(repeated->name);
            if (is_new) first->second = print_type(*named_[repeated->name], Style::signature);
            if (print_type(*repeated, Style::signature) == first->second) continue;
            return invalid("the type {} has two different definitions", in_quotes(repeated->name));
        }
        return {};
    }

private:
    /// `slot` must keep its address, because a name that is defined later is filled in at the end.
    Status parse(const Json& json, std::string_view space, const Type*& slot) {
        TRY_STATUS(limit_.charge(sizeof(Type)));
        if (json.kind() == Json::Kind::list) {
            Type& type = add(Kind::choice, json, slot);
            type.children.resize(json.items().size());
            for (size_t i = 0; i < type.children.size(); ++i)
                TRY_STATUS(parse(json.items()[i], space, type.children[i]));
            return {};
        }
        if (json.kind() == Json::Kind::object) return parse_object(json, space, slot);
        if (json.kind() != Json::Kind::text)
            return invalid("{} is not a type", describe_json(json));
        if (!is_primitive(json.value())) return use_name(json.value(), space, slot);
        add(*find_kind(json.value()), json, slot);
        return {};
    }

    Status parse_object(const Json& json, std::string_view space, const Type*& slot) {
        TRY(const Json* const word, required_member(json, "type", Json::Kind::text));
        const std::optional<Kind> kind =
            word->value() == "error" ? Kind::record : find_kind(word->value());
        if (!kind || kind == Kind::choice) return use_name(word->value(), space, slot);
        Type& type = add(*kind, json, slot);
        if (const Json* const logical = json.find("logicalType"))
            type.logical_type = logical->value();
        if (kind == Kind::bytes) read_decimal(type);
        if (kind <= Kind::string) return {};
        if (!type.is_named()) {
            const char* const key = kind == Kind::array ? "items" : "values";
            const Json* const element = json.find(key);
            if (element == nullptr)
                return invalid("a type {} has no \"{}\"", in_quotes(word->value()), key);
            return parse(*element, space, type.children.emplace_back());
        }
        TRY(const Json* const name, required_member(json, "name", Json::Kind::text));
        TRY(type.name,
            full_name(name->value(), json.text("namespace").value_or(std::string(space))));
        if (is_primitive(type.name))
            return invalid("{} is the name of a primitive type", in_quotes(type.name));
        TRY(type.aliases, parse_aliases(json, namespace_of(type.name)));
        slot = define(type);
        if (kind == Kind::record) return parse_fields(type);
        if (kind == Kind::enumeration) return parse_symbols(type);
        const int64_t size = json.integer("size").value_or(-1);
        if (size < 0 || size > INT32_MAX)
            return invalid("the fixed type {} has no valid \"size\"", in_quotes(type.name));
        type.size = static_cast<size_t>(size);
        read_decimal(type);
        return {};
    }

    Status parse_fields(Type& record) {
        TRY(const Json* const list, required_member(*record.source, "fields", Json::Kind::list));
        record.fields.reserve(list->items().size());
        for (const Json& json : list->items()) {
            TRY(const Json* const name, required_member(json, "name", Json::Kind::text));
            TRY_STATUS(add_member(record, name->value()));
            Field& field = record.fields.emplace_back(
                Field{&json, name->value(), nullptr, json.find("default")});
            const Json* const type = json.find("type");
            if (type == nullptr) return invalid("the field {} has no type", in_quotes(field.name));
            TRY_STATUS(parse(*type, namespace_of(record.name), field.type));
            TRY(field.aliases, parse_aliases(json, std::nullopt));
            const Json* const order = json.find("order");
            const std::string word = order == nullptr ? "ascending" : ascii_lower(order->value());
            if (word != "ascending" && word != "descending" && word != "ignore") {
                return invalid("the order of the field {} must be ascending, descending or ignore",
                               in_quotes(field.name));
            }
        }
        return {};
    }

    Status parse_symbols(Type& type) const {
        TRY(const Json* const list, required_member(*type.source, "symbols", Json::Kind::list));
        for (const Json& symbol : list->items()) {
            if (symbol.kind() != Json::Kind::text)
                return invalid("the symbols of {} must be strings", in_quotes(type.name));
            TRY_STATUS(add_member(type, symbol.value()));
            type.symbols.emplace_back(symbol.value());
        }
        const std::optional<std::string> fallback = type.source->text("default");
        type.has_default_symbol = fallback.has_value();
        if (!fallback || type.find(*fallback)) return {};
        return invalid("the default {} is not a symbol of {}", in_quotes(*fallback),
                       in_quotes(type.name));
    }

    /// The aliases of a field have no namespace.
    Result<std::vector<std::string>> parse_aliases(const Json& json,
                                                   std::optional<std::string_view> space) {
        std::vector<std::string> aliases;
        if (json.find("aliases") == nullptr) return aliases;
        TRY(const Json* const list, required_member(json, "aliases", Json::Kind::list));
        std::set<std::string> seen;
        for (const Json& item : list->items()) {
            if (item.kind() != Json::Kind::text)
                return invalid("an alias must be a string, not {}", describe_json(item));
            TRY(std::string alias, space ? full_name(item.value(), *space) : item.value());
            if (seen.insert(alias).second) aliases.push_back(std::move(alias));
        }
        return aliases;
    }

    Type& add(Kind kind, const Json& json, const Type*& slot) {
        Type& type = document_.types.emplace_back(Type{kind, &json});
        slot = &type;
        return type;
    }

    const Type* define(const Type& type) {
        const auto [entry, is_first] = named_.emplace(type.name, &type);
        if (!is_first) repeated_.push_back(&type);
        return entry->second;
    }

    Status use_name(std::string_view name, std::string_view space, const Type*& slot) {
        TRY(std::string full, full_name(name, space));
        auto found = named_.find(full);
        if (found == named_.end()) found = named_.find(name);
        if (found == named_.end()) {
            forward_uses_.emplace_back(std::move(full), &slot);
        } else {
            slot = found->second;
        }
        return {};
    }

    Result<std::string> full_name(std::string_view name, std::string_view space) {
        if (name.contains('.')) space = namespace_of(name);
        std::string full = fmt::format("{}{}{}", space, space.empty() ? "" : ".", short_name(name));
        TRY_STATUS(limit_.charge(full.size()));
        for (size_t start = 0, end = 0; start <= full.size(); start = end + 1) {
            end = std::min(full.find('.', start), full.size());
            TRY_STATUS(check_name(std::string_view(full).substr(start, end - start), full));
        }
        return full;
    }

    Status check_name(std::string_view part, std::string_view name) const {
        if (name.size() > kMaxNameBytes)
            return invalid("the name {} is longer than {} bytes", in_quotes(name), kMaxNameBytes);
        if (!is_new_ || is_identifier(part)) return {};
        return invalid(
            "{} is not a valid name: use ASCII letters, digits and '_', and do not begin with a "
            "digit",
            in_quotes(name));
    }

    Status add_member(Type& type, std::string_view name) const {
        TRY_STATUS(check_name(name, name));
        if (type.positions.emplace(name, type.positions.size()).second) return {};
        return invalid("{} appears twice in {}", in_quotes(name), in_quotes(type.name));
    }

    static Status index_branches(Type& type) {
        for (const Type* branch : type.children) {
            if (branch->kind == Kind::choice)
                return invalid("a union may not directly contain a union");
            if (type.positions.emplace(branch->label(), type.positions.size()).second) continue;
            return invalid("a union contains {} twice", in_quotes(branch->label()));
        }
        return {};
    }

    Status check_default(const Field& field) {
        if (!is_new_ || field.default_value == nullptr) return {};
        const bool is_floating =
            field.type->kind == Kind::float32 || field.type->kind == Kind::float64;
        if ((is_floating && parse_double(field.default_value->value())) ||
            fits(*field.type, *field.default_value))
            return {};
        TRY_STATUS(limit_.charge(0));
        return invalid("the default of the field {} is {}, which does not fit its type {}",
                       in_quotes(field.name), describe_json(*field.default_value),
                       field.type->label());
    }

    /// Like Java, it takes any string for an enum or a fixed type.
    bool fits(const Type& type, const Json& value) {
        if (!limit_.charge(8 * (1 + type.fields.size()))) return false;
        const auto fits_element = [&](const Json& item) { return fits(*type.children[0], item); };
        switch (type.kind) {
            case Kind::null: return value.kind() == Json::Kind::null;
            case Kind::boolean: return value.kind() == Json::Kind::boolean;
            case Kind::int32: return std::in_range<int32_t>(value.as_integer().value_or(INT64_MAX));
            case Kind::int64: return value.as_integer().has_value();
            case Kind::float32:
            case Kind::float64: return value.kind() == Json::Kind::number;
            case Kind::array:
                return value.kind() == Json::Kind::list &&
                       std::ranges::all_of(value.items(), fits_element);
            case Kind::map:
                return value.kind() == Json::Kind::object &&
                       std::ranges::all_of(value.items(), fits_element);
            case Kind::choice:
                return std::ranges::any_of(
                    type.children, [&](const Type* branch) { return fits(*branch, value); });
            case Kind::record:
                return value.kind() == Json::Kind::object && fits_record(type, value);
            default: return value.kind() == Json::Kind::text;
        }
    }

    bool fits_record(const Type& type, const Json& value) {
        auto missing = std::ranges::count(type.fields, nullptr, &Field::default_value);
        for (size_t i = 0; i < value.keys().size(); ++i) {
            if (!limit_.charge(8 + value.keys()[i].size())) return false;
            const std::optional<size_t> position = type.find(value.keys()[i]);
            if (!position) continue;
            if (!fits(*type.fields[*position].type, value.items()[i])) return false;
            if (type.fields[*position].default_value == nullptr) --missing;
        }
        return missing == 0;
    }

    Document& document_;
    bool is_new_;
    ExpansionLimit limit_;
    std::map<std::string_view, const Type*> named_;
    std::vector<const Type*> repeated_;
    std::vector<std::pair<std::string, const Type**>> forward_uses_;
};

}  // namespace

Status parse_types(Document& document, std::span<const Document* const> references, bool is_new) {
    return TypeParser(document, is_new).run(references);
}

}  // namespace ottla::schemas::avro
