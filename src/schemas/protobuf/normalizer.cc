// SPDX-License-Identifier: Apache-2.0
// Rewrites a copy of a file so that its text and its descriptor print alike: names are qualified,
// maps are folded, and whatever has no meaningful order is sorted. Messages keep their order,
// because records refer to them by index. The links of the copy still point into the original.
#include <fmt/format.h>

#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/numbers.h"
#include "schemas/json_text.h"
#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

/// A stable sort. It sorts positions, so that one algorithm is compiled for all element types.
using SortKey = std::pair<int64_t, std::string>;
template <class Item>
void sort_by(std::vector<Item>& items, const auto& key_of) {
    if (items.size() < 2) return;
    std::multimap<SortKey, size_t> order;
    for (size_t i = 0; i < items.size(); ++i) order.emplace(key_of(items[i]), i);
    std::vector<Item> unsorted = std::exchange(items, {});
    for (const auto& entry : order) items.push_back(std::move(unsorted[entry.second]));
}

/// Decimal, with at most three places, as Java's default DecimalFormat prints it.
std::string normalized_number(const std::string& text) {
    const std::string sign = text.starts_with('-') ? "-" : "";
    const std::string_view digits = std::string_view(text).substr(sign.size());
    const bool is_hex = digits.starts_with("0x") || digits.starts_with("0X");
    if (const auto integer =
            whole_number<uint64_t>(digits.substr(is_hex ? 2 : 0), is_hex                    ? 16
                                                                  : digits.starts_with('0') ? 8
                                                                                            : 10)) {
        return (*integer == 0 ? "" : sign) + std::to_string(*integer);
    }
    std::optional<double> number = parse_double(digits);
    if (!number || !std::isfinite(*number) || digits.find_first_of(".eE") == std::string_view::npos)
        return text;
    // Java reads the number as a float if that prints the same.
    const auto narrow = static_cast<float>(*number);
    if (parse_double(java_number(narrow)) == number) number = narrow;
    if (const auto whole = DecimalNumber(java_number(*number)).scaled(0, 400)) return sign + *whole;
    std::string rounded = fmt::format("{:.3f}", *number);
    rounded.erase(rounded.find_last_not_of('0') + 1);
    if (rounded.ends_with('.')) rounded.pop_back();
    return sign + rounded;
}

void normalize(Value& value) {
    if (value.kind == Value::Kind::number) value.text = normalized_number(value.text);
    for (Value& item : value.items) {
        normalize(item);
        std::string key = item.qualified_key.empty() ? item.key : item.qualified_key;
        if (item.kind == Value::Kind::list && item.items.size() == 1)
            item = Value(std::move(item.items[0]));
        item.key = std::move(key);
    }
    if (value.kind != Value::Kind::message) return;
    std::erase_if(value.items, [](const Value& item) {
        return item.kind == Value::Kind::list && item.items.empty();
    });
    sort_by(value.items, [](const Value& item) { return SortKey(0, item.key); });
}

/// `(a).b.c = 1` becomes `(pkg.a) = {b: {c: 1}}`.
void expand_extension(Option& option) {
    option.name = option.extension->extension_name;
    for (; !option.path.empty(); option.path.pop_back()) {
        const std::string& part = option.path.back();
        Value outer{Value::Kind::message};
        outer.items.emplace_back(std::move(option.value)).key =
            part.starts_with('(') ? part.substr(1, part.size() - 2) : part;
        option.value = std::move(outer);
    }
}

/// Joins the assignments to one key, without their duplicates.
void merge_assignments(Value& message) {
    std::multiset<std::string> keys;
    for (const Value& item : message.items) keys.insert(item.key);
    merge_repeated_keys(message);
    for (Value& list : message.items) {
        std::set<std::string> seen;
        if (keys.count(list.key) > 1)
            std::erase_if(list.items, [&](const Value& item) {
                return !seen.insert(print_value(item)).second;
            });
    }
}

void normalize(Options& options) {
    for (Option& option : options) {
        if (option.extension != nullptr) expand_extension(option);
    }
    sort_by(options, [](const Option& option) { return SortKey(0, option.name); });
    for (Option& option : std::exchange(options, {})) {
        const bool is_singular =
            option.extension != nullptr && option.extension->label != Label::repeated;
        if (!is_singular || options.empty() || options.back().extension != option.extension) {
            options.push_back(std::move(option));
        } else if (option.value.kind == Value::Kind::message &&
                   options.back().value.kind == Value::Kind::message) {
            for (Value& item : option.value.items)
                options.back().value.items.push_back(std::move(item));
        } else {
            options.back() = std::move(option);
        }
    }
    for (Option& option : options) {
        if (option.value.kind == Value::Kind::message) merge_assignments(option.value);
        normalize(option.value);
    }
}

void normalize(std::vector<RangeList>& lists) {
    for (RangeList& list : std::exchange(lists, {})) {
        normalize(list.options);
        for (Range& range : list.ranges) {
            if (range.last == range.first) range.last.reset();
            lists.push_back({{range}, list.options});
        }
    }
    sort_by(lists, [](const RangeList& list) {
        const Range& range = list.ranges[0];
        return SortKey(range.first,
                       range.name.value_or(range.last ? std::to_string(*range.last) : ""));
    });
}

void normalize(std::vector<Field>& fields) {
    for (Field& field : fields) {
        normalize(field.options);
        if (field.is_group) {
            normalize(field.body[0].fields);
        } else if (field.is_map()) {
            declare_map(field, field.type.message->find(1)->type.written,
                        field.type.message->find(2)->type.qualified());
        } else {
            field.type.written = field.type.qualified();
        }
    }
    sort_by(fields, [](const Field& field) { return SortKey(field.number, ""); });
}

/// Orders the oneofs by their first fields, which drops the empty ones.
void normalize_oneofs(Message& message) {
    std::vector<Oneof> declared = std::exchange(message.oneofs, {});
    std::map<size_t, size_t> positions;
    for (Field& field : message.fields) {
        if (!field.oneof) continue;
        const auto [entry, is_first] = positions.emplace(*field.oneof, positions.size());
        if (is_first)
            normalize(message.oneofs.emplace_back(std::move(declared[*field.oneof])).options);
        field.oneof = entry->second;
    }
}

void normalize(std::vector<Extend>& extends) {
    std::map<std::string, size_t> positions;
    for (Extend& extend : std::exchange(extends, {})) {
        if (extend.fields.empty()) continue;
        const auto [entry, is_first] =
            positions.emplace(extend.target.qualified(), positions.size());
        if (is_first) extends.push_back({{entry->first}});
        for (Field& field : extend.fields)
            extends[entry->second].fields.push_back(std::move(field));
    }
    for (Extend& extend : extends) normalize(extend.fields);
}

void normalize(Scope& scope) {
    normalize(scope.options);
    normalize(scope.extends);
    std::erase_if(scope.messages, [](const Message& message) { return message.is_map_entry; });
    for (Message& message : scope.messages) {
        normalize(message);
        normalize(message.reserved);
        normalize(message.extension_ranges);
        normalize(message.fields);
        normalize_oneofs(message);
    }
    for (Enum& enumeration : scope.enums) {
        normalize(enumeration.options);
        normalize(enumeration.reserved);
        for (EnumValue& value : enumeration.values) normalize(value.options);
        sort_by(enumeration.values,
                [](const EnumValue& value) { return SortKey(value.number, value.name); });
    }
}

}  // namespace

std::string print_normalized(const File& file) {
    File copy = file;
    if (copy.syntax == "proto2") copy.syntax.clear();
    for (auto* imports : {&copy.imports, &copy.public_imports}) {
        const std::set<std::string> distinct(imports->begin(), imports->end());
        imports->assign(distinct.begin(), distinct.end());
    }
    normalize(copy);
    for (Service& service : copy.services) {
        normalize(service.options);
        for (Method& method : service.methods) {
            normalize(method.options);
            for (TypeName& type : method.types) type.written = type.qualified();
        }
    }
    return print_file(copy);
}

}  // namespace ottla::schemas::protobuf
