// SPDX-License-Identifier: Apache-2.0
// Converts a file into the FileDescriptorProto of `format=serialized`, in the order of Confluent's
// registry. The entries of maps follow the declared messages, which thereby keep their indexes.
#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/java_text.h"
#include "schemas/protobuf/descriptor_options.h"
#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

using MessageList = pb::RepeatedPtrField<pb::DescriptorProto>;

void set_options(const Options& options, auto& target) {
    if (options.empty()) return;
    write_options(options, *target.mutable_options());
    if (target.options().ByteSizeLong() == 0) target.clear_options();
}

/// The end of a range is inclusive in an enum, and exclusive in a message.
void set_range(const Range& range, auto& target, int32_t end_offset) {
    target.set_start(range.first);
    target.set_end(std::min(range.last.value_or(range.first), INT32_MAX - end_offset) + end_offset);
}

void set_reserved(const std::vector<RangeList>& lists, auto& target, int32_t end_offset) {
    for (const RangeList& list : lists) {
        for (const Range& range : list.ranges)
            range.name ? target.add_reserved_name(*range.name)
                       : set_range(range, *target.add_reserved_range(), end_offset);
    }
}

void write_message(const Message& message, pb::DescriptorProto& target);

void write_field(const Field& field, pb::FieldDescriptorProto& target, MessageList& messages) {
    target.set_name(field.is_group ? ascii_lower(field.name) : field.name);
    target.set_number(field.number);
    const Label label = field.oneof      ? Label::optional
                        : field.is_map() ? Label::repeated
                                         : field.label;
    if (label != Label::none) target.set_label(static_cast<pb::FieldDescriptorProto::Label>(label));
    // The type of a `map<>` follows from its entry.
    if (field.type.type != Type::unknown && (field.body.empty() || field.is_group))
        target.set_type(static_cast<pb::FieldDescriptorProto::Type>(field.type.type));
    if (scalar_name(field.type.type).empty()) target.set_type_name(field.type.written);
    if (field.oneof) target.set_oneof_index(static_cast<int32_t>(*field.oneof));
    if (const Option* const option = find_option(field.options, "default"))
        target.set_default_value(option->value.text);
    if (const Option* const option = find_option(field.options, "json_name"))
        target.set_json_name(option->value.text);
    set_options(field.options, target);
    for (const Message& body : field.body) write_message(body, *messages.Add());
}

void write_scope(const Scope& scope, auto& target, MessageList& messages) {
    set_options(scope.options, target);
    for (const Message& message : scope.messages) write_message(message, *messages.Add());
    for (const Enum& enumeration : scope.enums) {
        pb::EnumDescriptorProto& type = *target.add_enum_type();
        type.set_name(enumeration.name);
        set_options(enumeration.options, type);
        set_reserved(enumeration.reserved, type, 0);
        for (const EnumValue& value : enumeration.values) {
            pb::EnumValueDescriptorProto& constant = *type.add_value();
            constant.set_name(value.name);
            constant.set_number(value.number);
            set_options(value.options, constant);
        }
    }
    for (const Extend& extend : scope.extends) {
        for (const Field& field : extend.fields) {
            pb::FieldDescriptorProto& extension = *target.add_extension();
            write_field(field, extension, messages);
            extension.set_extendee(extend.target.written);
        }
    }
}

void add_oneof(const std::string& name, pb::DescriptorProto& target) {
    pb::OneofDescriptorProto& oneof = *target.add_oneof_decl();
    oneof.set_name(name);
    oneof.mutable_options();
}

void write_message(const Message& message, pb::DescriptorProto& target) {
    target.set_name(message.name);
    write_scope(message, target, *target.mutable_nested_type());
    set_reserved(message.reserved, target, 1);
    for (const RangeList& list : message.extension_ranges) {
        for (const Range& range : list.ranges) set_range(range, *target.add_extension_range(), 1);
    }
    for (auto& range : *target.mutable_extension_range()) range.mutable_options();
    for (const Oneof& oneof : message.oneofs) add_oneof(oneof.name, target);
    for (const auto& fields : message.fields_by_oneof()) {
        for (const Field* field : fields) {
            pb::FieldDescriptorProto& written = *target.add_field();
            write_field(*field, written, *target.mutable_nested_type());
            if (field->label != Label::optional || message.file->syntax != "proto3") continue;
            written.set_proto3_optional(true);
            written.set_oneof_index(target.oneof_decl_size());
            add_oneof('_' + field->name, target);
        }
    }
}

void write_service(const Service& service, pb::ServiceDescriptorProto& target) {
    target.set_name(service.name);
    set_options(service.options, target);
    for (const Method& method : service.methods) {
        pb::MethodDescriptorProto& written = *target.add_method();
        written.set_name(method.name);
        written.set_input_type(method.types[0].written);
        written.set_output_type(method.types[1].written);
        written.set_client_streaming(method.streams[0]);
        written.set_server_streaming(method.streams[1]);
        set_options(method.options, written);
    }
}

}  // namespace

std::string write_descriptor(const File& file) {
    pb::FileDescriptorProto target;
    target.set_name("default");
    if (!file.syntax.empty()) target.set_syntax(file.syntax);
    if (!file.package.empty()) target.set_package(file.package);
    // A client could not load an import that is missing or repeated.
    std::set<std::string> available;
    for (const Dependency& dependency : file.dependencies) available.insert(dependency.path);
    for (const auto* imports : {&file.imports, &file.public_imports}) {
        for (const std::string& path : *imports) {
            if (available.erase(path) == 0) continue;
            if (imports == &file.public_imports)
                target.add_public_dependency(target.dependency_size());
            target.add_dependency(path);
        }
    }
    write_scope(file, target, *target.mutable_message_type());
    for (const Service& service : file.services) write_service(service, *target.add_service());
    return target.SerializeAsString();
}

}  // namespace ottla::schemas::protobuf
