// SPDX-License-Identifier: Apache-2.0
// Converts the FileDescriptorProto that a serializer sends into a file.
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/coded_stream.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "schemas/parsing.h"
#include "schemas/protobuf/descriptor_options.h"
#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

/// Two bytes of a descriptor can declare a message that takes hundreds of bytes in memory.
constexpr size_t kMaxDescriptorBytes = size_t{1} << 20;
constexpr size_t kMaxDescriptorMemory = size_t{32} << 20;

RangeList read_range(int32_t first, int64_t last) {
    return {
        {Range{first, first == last ? std::nullopt : std::optional(static_cast<int32_t>(last))}}};
}

/// The end of a range is inclusive in an enum, and exclusive in a message.
std::vector<RangeList> read_reserved(const auto& source, int64_t end_offset) {
    std::vector<RangeList> lists;
    lists.reserve(static_cast<size_t>(source.reserved_range_size()));
    for (const auto& range : source.reserved_range())
        lists.push_back(read_range(range.start(), range.end() - end_offset));
    for (const std::string& name : source.reserved_name()) lists.push_back({{Range{.name = name}}});
    return lists;
}

Field described_field(const pb::FieldDescriptorProto& source, bool is_proto3) {
    Field field{source.name(), source.number()};
    field.type.written =
        source.has_type_name() ? source.type_name() : scalar_name(static_cast<Type>(source.type()));
    const auto label = static_cast<Label>(source.label());
    if (!is_proto3 || label == Label::repeated || source.proto3_optional()) field.label = label;
    field.options = read_options(source.options());
    if (source.has_default_value() && !is_proto3)
        field.options.push_back(default_option(field.type.written, source.default_value()));
    if (source.has_json_name())
        field.options.push_back({"json_name", {Value::Kind::string, source.json_name()}});
    return field;
}

Message described_message(const pb::DescriptorProto& source, bool is_proto3);

void read_scope(Scope& scope,
                const auto& source,
                const pb::RepeatedPtrField<pb::DescriptorProto>& messages,
                bool is_proto3) {
    scope.options = read_options(source.options());
    for (const auto& message : messages)
        scope.messages.push_back(described_message(message, is_proto3));
    for (const auto& type : source.enum_type()) {
        Enum& enumeration = scope.enums.emplace_back(
            Enum{type.name(), read_options(type.options()), read_reserved(type, 0)});
        for (const auto& value : type.value())
            enumeration.values.push_back(
                {value.name(), value.number(), read_options(value.options())});
    }
    std::map<std::string, size_t> positions;
    for (const auto& field : source.extension()) {
        const auto [entry, is_first] = positions.emplace(field.extendee(), positions.size());
        if (is_first) scope.extends.push_back({{field.extendee()}});
        scope.extends[entry->second].fields.push_back(described_field(field, is_proto3));
    }
}

Message described_message(const pb::DescriptorProto& source, bool is_proto3) {
    Message message;
    message.name = source.name();
    message.reserved = read_reserved(source, 1);
    read_scope(message, source, source.nested_type(), is_proto3);
    for (const auto& range : source.extension_range())
        message.extension_ranges.push_back(read_range(range.start(), int64_t{range.end()} - 1));
    // The oneof that protoc makes for an optional field is left out.
    std::map<int32_t, std::vector<size_t>> members;
    for (const auto& field : source.field()) {
        if (field.has_oneof_index() && !field.proto3_optional())
            members[field.oneof_index()].push_back(message.fields.size());
        message.fields.push_back(described_field(field, is_proto3));
    }
    for (const auto& [index, positions] : members) {
        for (const size_t position : positions) {
            message.fields[position].label = Label::none;
            message.fields[position].oneof = message.oneofs.size();
        }
        message.oneofs.push_back({index >= 0 && index < source.oneof_decl_size()
                                      ? source.oneof_decl(index).name()
                                      : ""});
    }
    return message;
}

}  // namespace

Result<File> read_descriptor(const std::string& bytes) {
#if GOOGLE_PROTOBUF_VERSION < 4022000
    const pb::LogSilencer silence;  // It would print a line for every string that is not UTF-8.
#endif
    pb::FileDescriptorProto source;
    pb::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(bytes.data()),
                                   static_cast<int>(bytes.size()));
    input.SetRecursionLimit(kMaxNesting + 4);
    if (bytes.size() <= kMaxDescriptorBytes &&
        (!source.ParsePartialFromCodedStream(&input) || !input.ConsumedEntireMessage())) {
        return invalid("the text is neither a .proto file nor a FileDescriptorProto in base64");
    }
    if (bytes.size() > kMaxDescriptorBytes || source.SpaceUsedLong() > kMaxDescriptorMemory) {
        return fail(ErrorCode::message_too_large,
                    "the descriptor is larger than 1 MiB, or than 32 MiB when it is decoded");
    }
    File file;
    // Confluent stores an edition without a syntax, and its features as options.
    if (source.syntax() != "editions") file.syntax = source.syntax();
    file.package = source.package();
    const std::set<int32_t> is_public(source.public_dependency().begin(),
                                      source.public_dependency().end());
    const std::set<int32_t> is_weak(source.weak_dependency().begin(),
                                    source.weak_dependency().end());
    for (int32_t i = 0; i < source.dependency_size(); ++i) {
        if (!is_weak.contains(i))
            (is_public.contains(i) ? file.public_imports : file.imports)
                .push_back(source.dependency(i));
    }
    read_scope(file, source, source.message_type(), file.syntax == "proto3");
    for (const auto& declared : source.service()) {
        Service& service =
            file.services.emplace_back(Service{declared.name(), read_options(declared.options())});
        for (const auto& method : declared.method()) {
            service.methods.push_back(
                {method.name(),
                 {TypeName{method.input_type()}, TypeName{method.output_type()}},
                 {method.client_streaming(), method.server_streaming()},
                 read_options(method.options())});
        }
    }
    return file;
}

}  // namespace ottla::schemas::protobuf
