// SPDX-License-Identifier: Apache-2.0
#include "schemas/protobuf/file.h"

#include <algorithm>
#include <utility>

#include "base/java_text.h"
#include "schemas/protobuf/tokens.h"

namespace ottla::schemas::protobuf {

namespace {

constexpr std::array<std::string_view, 19> kScalarNames{
    "", "double", "float", "int64",  "uint64", "int32",    "fixed64",  "fixed32", "bool",  "string",
    "", "",       "bytes", "uint32", "",       "sfixed32", "sfixed64", "sint32",  "sint64"};

void make_list(Value& value) {
    if (value.kind == Value::Kind::list) return;
    Value list{.kind = Value::Kind::list, .key = std::exchange(value.key, {})};
    list.items.push_back(std::move(value));
    value = std::move(list);
}

}  // namespace

std::string_view scalar_name(Type type) { return kScalarNames[static_cast<size_t>(type)]; }

Type find_scalar(std::string_view name) {
    const auto* const found = std::ranges::find(kScalarNames, name);
    return found == kScalarNames.end() ? Type::unknown
                                       : static_cast<Type>(found - kScalarNames.begin());
}

size_t fixed_size(Type type) {
    if (type == Type::float32 || type == Type::fixed32 || type == Type::sfixed32) return 4;
    return type == Type::float64 || type == Type::fixed64 || type == Type::sfixed64 ? 8 : 0;
}

bool is_packable(Type type) {
    return type != Type::unknown && (type < Type::string || type > Type::bytes);
}

std::string camel_case(std::string_view name) {
    std::string out;
    for (size_t i = 0; i < name.size(); ++i) {
        if (name[i] != '_')
            out += i > 0 && name[i - 1] == '_' ? ascii_upper(name.substr(i, 1))[0] : name[i];
    }
    return out;
}

void merge_repeated_keys(Value& message) {
    std::map<std::string, size_t> positions;
    for (Value& item : std::exchange(message.items, {})) {
        const auto [entry, is_first] = positions.emplace(item.key, positions.size());
        if (is_first) {
            message.items.push_back(std::move(item));
            continue;
        }
        Value& list = message.items[entry->second];
        make_list(list);
        make_list(item);
        for (Value& element : item.items) list.items.push_back(std::move(element));
    }
}

std::string TypeName::qualified() const {
    if (message != nullptr) return '.' + message->full_name;
    return enumeration != nullptr ? '.' + enumeration->full_name : written;
}

bool is_valid_time(WellKnown kind, int64_t seconds, int64_t nanos) {
    constexpr int64_t kYear1 = -62'135'596'800;
    constexpr int64_t kYear10000 = 253'402'300'800;
    constexpr int64_t kMaxDuration = 315'576'000'000;
    if (nanos < -999'999'999 || nanos > 999'999'999) return false;
    if (kind == WellKnown::timestamp)
        return nanos >= 0 && seconds >= kYear1 && seconds < kYear10000;
    return kind == WellKnown::duration && seconds >= (nanos > 0 ? 0 : -kMaxDuration) &&
           seconds <= (nanos < 0 ? 0 : kMaxDuration);
}

bool Field::is_map() const { return type.message != nullptr && type.message->is_map_entry; }

const Field* Message::find(int32_t number) const {
    const auto found = by_number.find(number);
    return found == by_number.end() ? nullptr : found->second;
}

std::vector<std::vector<const Field*>> Message::fields_by_oneof() const {
    std::vector<std::vector<const Field*>> lists(oneofs.size() + 1);
    for (const Field& field : fields) lists[field.oneof.value_or(oneofs.size())].push_back(&field);
    return lists;
}

const Message* File::find_by_url(std::string_view url) const {
    const std::string_view name = url.substr(url.rfind('/') + 1);
    if (symbols.contains(name)) return symbols.at(name).message;
    for (const Dependency& dependency : dependencies) {
        if (dependency.file->symbols.contains(name))
            return dependency.file->symbols.at(name).message;
    }
    return nullptr;
}

const Option* find_option(const Options& options, std::string_view name) {
    for (const Option& option : options) {
        if (!option.is_extension && option.name == name) return &option;
    }
    return nullptr;
}

Option default_option(std::string_view type, std::string text) {
    // Confluent prints the default of bytes without quotes, which only works for a single word.
    Tokens tokens(text);
    const bool is_word = type != "string" && tokens.word() == text && tokens.status();
    return {"default", {is_word ? Value::Kind::number : Value::Kind::string, std::move(text)}};
}

void declare_map(Field& field, std::string key, std::string value) {
    Message entry;
    entry.name = camel_case('_' + field.name) + "Entry";
    entry.options = {{"map_entry", {Value::Kind::word, "true"}}};
    entry.fields = {{"key", 1, {std::move(key)}}, {"value", 2, {std::move(value)}}};
    field.label = Label::none;
    field.type.written = entry.name;
    field.body = {std::move(entry)};
}

}  // namespace ottla::schemas::protobuf
