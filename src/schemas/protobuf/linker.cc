// SPDX-License-Identifier: Apache-2.0
// Resolves the names of a file. As in Confluent's registry, every dependency is visible, whether the
// file imports it or not.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/java_text.h"
#include "base/printable.h"
#include "schemas/parsing.h"
#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

WellKnown classify(const Message& message) {
    if (message.file->package != "google.protobuf" || message.find(1) == nullptr)
        return WellKnown::none;
    if (message.name == "Value") return WellKnown::value;
    if (message.name == "Timestamp") return WellKnown::timestamp;
    if (message.name == "Duration") return WellKnown::duration;
    if (message.name == "FieldMask") return WellKnown::field_mask;
    if (message.name == "Any") return WellKnown::any;
    const bool is_wrapper =
        message.fields.size() == 1 && (message.name == "Struct" || message.name.ends_with("Value"));
    return is_wrapper ? WellKnown::wrapper : WellKnown::none;
}

std::string option_text(const Options& options,
                        std::string_view name,
                        std::string_view otherwise = {}) {
    const Option* const option = find_option(options, name);
    return option == nullptr ? std::string(otherwise) : option->value.text;
}

using Features = std::map<std::string_view, std::string_view>;

Features features_in(const Options& options) {
    Features features;
    if (const Option* const option = find_option(options, "features")) {
        for (const Value& item : option->value.items) features[item.key] = item.text;
    }
    return features;
}

class Linker {
public:
    Linker(File& file, bool is_new) : file_(file), is_new_(is_new) {}

    Status run() {
        declare(file_, file_.package);
        for (const Dependency& dependency : file_.dependencies) {
            for (const auto& [name, symbol] : dependency.file->symbols) visible_[name] = symbol;
        }
        for (const auto& [name, symbol] : file_.symbols) visible_[name] = symbol;
        resolve(file_, file_.package);
        for (Service& service : file_.services) {
            resolve(service.options, file_.package);
            for (Method& method : service.methods) {
                resolve(method.options, file_.package);
                for (TypeName& type : method.types) resolve(type, file_.package);
            }
        }
        return status_;
    }

private:
    void declare(Scope& scope, std::string_view prefix) {
        for (Message& message : scope.messages) {
            declare_message(message, prefix);
            add_symbol(message.full_name, {.message = &message});
        }
        for (Enum& enumeration : scope.enums) {
            enumeration.full_name = join(prefix, enumeration.name);
            enumeration.is_closed =
                file_.syntax == "proto2" || feature(enumeration.options, "enum_type") == "CLOSED";
            add_symbol(enumeration.full_name, {.enumeration = &enumeration});
            for (const EnumValue& value : enumeration.values) {
                enumeration.names.emplace(value.number, value.name);
                enumeration.numbers.emplace(value.name, value.number);
            }
        }
        for (Extend& extend : scope.extends) {
            for (Field& field : extend.fields) {
                field.extension_name = join(prefix, field.name);
                file_.symbols[field.extension_name].extension = &field;
            }
        }
    }

    void declare_message(Message& message, std::string_view prefix) {
        message.file = &file_;
        message.full_name = join(prefix, message.name);
        for (Field& field : message.fields) {
            field.json_name =
                option_text(field.options, "json_name",
                            camel_case(field.is_group ? ascii_lower(field.name) : field.name));
            message.by_number[field.number] = &field;
            message.by_name[field.json_name] = &field;
            message.by_name.emplace(field.name, &field);
        }
        message.is_map_entry = option_text(message.options, "map_entry") == "true" &&
                               message.find(1) != nullptr && message.find(2) != nullptr &&
                               find_scalar(message.find(1)->type.written) != Type::unknown;
        message.well_known = classify(message);
        declare(message, message.full_name);
    }

    void add_symbol(std::string_view name, Symbol symbol) {
        if (!file_.symbols.emplace(name, symbol).second && is_new_ && status_)
            status_ = invalid("{} is defined twice", in_quotes(name));
    }

    void resolve(Scope& scope, std::string_view prefix) {
        resolve(scope.options, prefix);
        for (Message& message : scope.messages) resolve_message(message);
        for (Enum& enumeration : scope.enums) {
            resolve(enumeration.options, prefix);
            for (EnumValue& value : enumeration.values) resolve(value.options, prefix);
        }
        for (Extend& extend : scope.extends) {
            resolve(extend.target, prefix);
            for (Field& field : extend.fields) resolve(field, prefix);
        }
    }

    void resolve_message(Message& message) {
        for (Field& field : message.fields) {
            resolve(field, message.full_name);
            if (message.is_map_entry) field.is_delimited = field.is_group;
        }
        for (Oneof& oneof : message.oneofs) resolve(oneof.options, message.full_name);
        for (RangeList& list : message.extension_ranges) resolve(list.options, message.full_name);
        resolve(message, message.full_name);
    }

    void resolve(Field& field, std::string_view prefix) {
        resolve(field.options, prefix);
        if (field.body.empty()) resolve(field.type, prefix);
        for (Message& body : field.body) {
            declare_message(body, prefix);
            resolve_message(body);
            field.type.type = field.is_group ? Type::group : Type::message;
            field.type.message = &body;
        }
        field.is_packed =
            is_packable(field.type.type) &&
            option_text(field.options, "packed", file_.syntax == "proto3" ? "true" : "") == "true";
        const std::string_view presence = feature(field.options, "field_presence");
        field.is_required = field.label == Label::required || presence == "LEGACY_REQUIRED";
        field.is_implicit = presence == "IMPLICIT";
        field.is_delimited =
            field.is_group || (field.type.message != nullptr && !field.is_map() &&
                               feature(field.options, "message_encoding") == "DELIMITED");
    }

    /// A feature of an edition, as an element sets it or else the file.
    [[nodiscard]] std::string_view feature(const Options& options, std::string_view name) const {
        const Features own = features_in(options);
        if (own.contains(name)) return own.at(name);
        return file_features_.contains(name) ? file_features_.at(name) : "";
    }

    void resolve(TypeName& name, std::string_view prefix) {
        name.type = find_scalar(name.written);
        if (name.type != Type::unknown) return;
        const Symbol symbol = find(name.written, prefix, false);
        name.message = symbol.message;
        name.enumeration = symbol.enumeration;
        if (symbol.message != nullptr || symbol.enumeration != nullptr) {
            name.type = symbol.message != nullptr ? Type::message : Type::enumeration;
        } else if (is_new_ && status_) {
            status_ = invalid("the type {} is neither in the file nor among its references{}",
                              in_quotes(name.written), missing_import());
        }
    }

    [[nodiscard]] std::string missing_import() const {
        for (const std::string& path : file_.imports) {
            if (std::ranges::count(file_.dependencies, path, &Dependency::path) == 0)
                return fmt::format("; the import {} needs a reference of that name",
                                   in_quotes(path));
        }
        return {};
    }

    void resolve(Options& options, std::string_view prefix) {
        for (Option& option : options) {
            if (option.is_extension) option.extension = find(option.name, prefix, true).extension;
            resolve(option.value, prefix);
        }
    }

    void resolve(Value& value, std::string_view prefix) {
        if (value.key.starts_with('[')) {
            const Field* const extension =
                find(value.key.substr(1, value.key.size() - 2), prefix, true).extension;
            if (extension != nullptr) value.qualified_key = '[' + extension->extension_name + ']';
        }
        for (Value& item : value.items) resolve(item, prefix);
    }

    /// Searches from the innermost scope outwards.
    Symbol find(std::string_view name, std::string_view prefix, bool is_extension) {
        if (name.starts_with('.')) return find(name.substr(1), "", is_extension);
        for (; status_; prefix = prefix.substr(0, prefix.contains('.') ? prefix.rfind('.') : 0)) {
            const auto found = visible_.find(join(prefix, name));
            if (found != visible_.end() && is_extension == (found->second.extension != nullptr))
                return found->second;
            if (prefix.empty()) break;
        }
        return {};
    }

    std::string join(std::string_view prefix, std::string_view name) {
        if (status_) status_ = limit_.charge(prefix.size() + name.size());
        if (status_ && prefix.size() > kMaxNameBytes)
            status_ =
                invalid("the name {} is longer than {} bytes", in_quotes(prefix), kMaxNameBytes);
        return prefix.empty() || !status_ ? std::string(name) : fmt::format("{}.{}", prefix, name);
    }

    File& file_;
    const Features file_features_ = features_in(file_.options);
    bool is_new_;
    Status status_;
    ExpansionLimit limit_;
    std::unordered_map<std::string_view, Symbol> visible_;
};

}  // namespace

Status link(File& file, std::vector<Dependency> dependencies, bool is_new) {
    file.dependencies = std::move(dependencies);
    return Linker(file, is_new).run();
}

}  // namespace ottla::schemas::protobuf
