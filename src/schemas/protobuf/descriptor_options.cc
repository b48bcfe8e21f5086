// SPDX-License-Identifier: Apache-2.0
#include "schemas/protobuf/descriptor_options.h"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace ottla::schemas::protobuf {

namespace {

/// In the order in which they are printed, for every kind of element.
constexpr auto kStandardOptions = std::to_array<const char*>({"java_package",
                                                              "java_outer_classname",
                                                              "java_multiple_files",
                                                              "java_generate_equals_and_hash",
                                                              "java_string_check_utf8",
                                                              "optimize_for",
                                                              "go_package",
                                                              "cc_generic_services",
                                                              "java_generic_services",
                                                              "py_generic_services",
                                                              "no_standard_descriptor_accessor",
                                                              "allow_alias",
                                                              "ctype",
                                                              "packed",
                                                              "jstype",
                                                              "deprecated",
                                                              "debug_redact",
                                                              "map_entry",
                                                              "idempotency_level",
                                                              "cc_enable_arenas",
                                                              "objc_class_prefix",
                                                              "csharp_namespace",
                                                              "swift_prefix",
                                                              "php_class_prefix",
                                                              "php_namespace",
                                                              "php_metadata_namespace",
                                                              "ruby_package"});

constexpr int kMetaNumber = 1088;
/// The fields 1 to 3 of confluent.Meta, and the fields 1 and 2 of its parameters.
constexpr std::array<std::string_view, 3> kMetaKeys{"doc", "params", "tags"};
constexpr std::array<std::string_view, 2> kParameterKeys{"key", "value"};

struct ElementKind {
    std::string_view options_type;
    std::string_view meta_option;
    /// libprotobuf 3.21 does not know these options.
    int features_number = 0;
    int debug_redact_number = 0;
};

ElementKind kind_of(const pb::Message& options) {
    for (const ElementKind& kind : {ElementKind{"FileOptions", "confluent.file_meta", 50},
                                    {"MessageOptions", "confluent.message_meta", 12},
                                    {"FieldOptions", "confluent.field_meta", 21, 16},
                                    {"EnumOptions", "confluent.enum_meta", 7},
                                    {"EnumValueOptions", "confluent.enum_value_meta", 2, 3}}) {
        if (kind.options_type == options.GetDescriptor()->name()) return kind;
    }
    return {};
}

/// The values of a length-delimited field of a serialized message.
std::vector<Value> strings_of(const std::string& message, int number) {
    pb::UnknownFieldSet fields;
    std::vector<Value> values;
    if (!fields.ParseFromString(message)) return values;
    for (int i = 0; i < fields.field_count(); ++i) {
        const pb::UnknownField& field = fields.field(i);
        if (field.number() != number || field.type() != pb::UnknownField::TYPE_LENGTH_DELIMITED)
            continue;
        values.push_back({Value::Kind::string, std::string(field.length_delimited())});
    }
    return values;
}

Value string_of(const std::string& message, int number, const char* key) {
    const std::vector<Value> values = strings_of(message, number);
    return {Value::Kind::string, values.empty() ? "" : values.back().text, {}, key};
}

/// From a serialized FeatureSet.
Value read_features(const std::string& bytes) {
    // By field number from 1: the name, and then the values 1 to 3.
    constexpr auto kFeatures = std::to_array<std::array<std::string_view, 4>>({
        {"field_presence", "EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"},
        {"enum_type", "OPEN", "CLOSED"},
        {"repeated_field_encoding", "PACKED", "EXPANDED"},
        {"utf8_validation", "", "VERIFY", "NONE"},
        {"message_encoding", "LENGTH_PREFIXED", "DELIMITED"},
        {"json_format", "ALLOW", "LEGACY_BEST_EFFORT"},
    });
    Value features{Value::Kind::message};
    pb::UnknownFieldSet fields;
    if (!fields.ParseFromString(bytes)) return features;
    int number = 0;
    for (const auto& names : kFeatures) {
        ++number;
        uint64_t value = 0;
        for (int i = 0; i < fields.field_count(); ++i) {
            const pb::UnknownField& field = fields.field(i);
            if (field.number() == number && field.type() == pb::UnknownField::TYPE_VARINT)
                value = field.varint();
        }
        if (value == 0 || value >= names.size() || names[value].empty()) continue;
        features.items.push_back(
            {Value::Kind::word, std::string(names[value]), {}, std::string(names[0])});
    }
    return features;
}

Value read_meta(const std::string& bytes) {
    std::vector<Value> parameters = strings_of(bytes, 2);
    for (Value& entry : parameters) {
        entry = {Value::Kind::message,
                 "",
                 {string_of(entry.text, 1, "key"), string_of(entry.text, 2, "value")}};
        // The stored text has the value first for these two.
        if (entry.items[0].text == "precision" || entry.items[0].text == "scale")
            std::swap(entry.items[0], entry.items[1]);
    }
    Value meta{Value::Kind::message,
               "",
               {string_of(bytes, 1, "doc"),
                {Value::Kind::list, "", std::move(parameters), "params"},
                {Value::Kind::list, "", strings_of(bytes, 3), "tags"}}};
    std::erase_if(meta.items,
                  [](const Value& item) { return item.text.empty() && item.items.empty(); });
    return meta;
}

/// Serializes strings and messages, whose field numbers are their positions in `keys`.
std::string write_meta(const std::vector<Value>& items, std::span<const std::string_view> keys) {
    pb::UnknownFieldSet fields;
    int number = 0;
    for (const std::string_view key : keys) {
        ++number;
        for (const Value& item : items) {
            if (item.key != key) continue;
            for (const Value& value :
                 item.kind == Value::Kind::list ? std::span(item.items) : std::span(&item, 1)) {
                fields.AddLengthDelimited(
                    number, key == "params" ? write_meta(value.items, kParameterKeys) : value.text);
            }
        }
    }
    std::string bytes;
    fields.SerializeToString(&bytes);
    return bytes;
}

void write_standard_option(const Option& option, pb::Message& target) {
    const pb::Reflection& reflection = *target.GetReflection();
    const pb::FieldDescriptor* const field = target.GetDescriptor()->FindFieldByName(option.name);
    const std::string& text = option.value.text;
    if (field == nullptr) {
        const int number = kind_of(target).debug_redact_number;
        if (option.name == "debug_redact" && number != 0)
            reflection.MutableUnknownFields(&target)->AddVarint(number, text == "true" ? 1 : 0);
    } else if (field->type() == pb::FieldDescriptor::TYPE_STRING) {
        reflection.SetString(&target, field, text);
    } else if (field->type() == pb::FieldDescriptor::TYPE_BOOL) {
        reflection.SetBool(&target, field, text == "true");
    } else if (const auto* const value = field->enum_type()->FindValueByName(text)) {
        reflection.SetEnum(&target, field, value);
    }
}

Value boolean_value(bool value) { return {Value::Kind::word, value ? "true" : "false"}; }

}  // namespace

Options read_options(const pb::Message& source) {
    Options options;
    if (source.ByteSizeLong() == 0) return options;
    const pb::Reflection& reflection = *source.GetReflection();
    for (const char* name : kStandardOptions) {
        const pb::FieldDescriptor* const field = source.GetDescriptor()->FindFieldByName(name);
        if (field == nullptr || !reflection.HasField(source, field)) continue;
        if (field->type() == pb::FieldDescriptor::TYPE_STRING) {
            options.push_back({name, {Value::Kind::string, reflection.GetString(source, field)}});
        } else if (field->type() == pb::FieldDescriptor::TYPE_BOOL) {
            options.push_back({name, boolean_value(reflection.GetBool(source, field))});
        } else {
            options.push_back(
                {name,
                 {Value::Kind::word, std::string(reflection.GetEnum(source, field)->name())}});
        }
    }
    const ElementKind kind = kind_of(source);
    const pb::UnknownFieldSet& unknown = reflection.GetUnknownFields(source);
    std::string meta;
    for (int i = 0; i < unknown.field_count(); ++i) {
        const pb::UnknownField& field = unknown.field(i);
        if (field.number() == kMetaNumber &&
            field.type() == pb::UnknownField::TYPE_LENGTH_DELIMITED)
            meta += field.length_delimited();
        if (field.number() == kind.debug_redact_number &&
            field.type() == pb::UnknownField::TYPE_VARINT) {
            options.push_back({"debug_redact", boolean_value(field.varint() != 0)});
        }
    }
    for (const Value& set : strings_of(source.SerializePartialAsString(), kind.features_number))
        options.push_back({"features", read_features(set.text)});
    if (Value value = read_meta(meta); !value.items.empty() && !kind.meta_option.empty())
        options.push_back({std::string(kind.meta_option), std::move(value), true});
    return options;
}

void write_options(const Options& options, pb::Message& target) {
    std::vector<Value> meta;
    for (const Option& option : options) {
        if (!option.is_extension && std::ranges::count(kStandardOptions, option.name) > 0)
            write_standard_option(option, target);
        if (option.name != kind_of(target).meta_option) continue;
        if (option.path.empty())
            meta.insert(meta.end(), option.value.items.begin(), option.value.items.end());
        if (option.path.size() == 1) meta.emplace_back(option.value).key = option.path[0];
    }
    if (!meta.empty())
        target.GetReflection()->MutableUnknownFields(&target)->AddLengthDelimited(
            kMetaNumber, write_meta(meta, kMetaKeys));
}

}  // namespace ottla::schemas::protobuf
