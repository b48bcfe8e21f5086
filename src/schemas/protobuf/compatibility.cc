// SPDX-License-Identifier: Apache-2.0
// Decides as Confluent's registry does whether one file reads the records of another. Messages are
// paired by name and fields by number. docs/SCHEMAS.md lists the rules.
#include <fmt/format.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

constexpr const char* kTypesDiffer = "is {0} in {reader} and {1} in {writer}";

/// One type for each set of types that share an encoding.
Type encoding_of(Type type) {
    switch (type) {
        case Type::int32:
        case Type::uint32:
        case Type::uint64:
        case Type::boolean:
        case Type::enumeration: return Type::int64;
        case Type::sint32: return Type::sint64;
        case Type::sfixed32: return Type::fixed32;
        case Type::sfixed64: return Type::fixed64;
        case Type::string: return Type::bytes;
        case Type::unknown: return Type::message;
        default: return type;
    }
}

std::string_view name_in_package(const Message& message) {
    const size_t package = message.file->package.size();
    return std::string_view(message.full_name).substr(package == 0 ? 0 : package + 1);
}

std::string_view oneof_name(const Message& message, const Field& field) {
    return field.oneof ? std::string_view(message.oneofs[*field.oneof].name) : std::string_view();
}

/// Groups take no part in the comparison.
const Field* counterpart(const Message& message, const Field& field) {
    const Field* const found = message.find(field.number);
    return found == nullptr || found->is_group ? nullptr : found;
}

class FilePair {
public:
    FilePair(const File& reader, const File& writer, Comparison& comparison)
        : reader_(reader), writer_(writer), comparison_(comparison) {}

    void compare_scopes(const Scope& reader, const Scope& writer) {
        std::map<std::string_view, const Message*> readers;
        for (const Message& message : reader.messages) {
            if (comparison_.step(message.name)) readers[message.name] = &message;
        }
        for (const Message& written : writer.messages) {
            if (!comparison_.step(written.name)) return;
            const Path::Scope path(comparison_.path(), {written.name});
            if (readers.contains(written.name)) {
                const Path::Scope field(comparison_.field(), {written.name});
                compare_messages(*readers[written.name], written);
            } else if (!written.is_map_entry) {
                comparison_.report(
                    "MESSAGE_REMOVED",
                    "has the message type {0} in {writer}, which is missing in {reader}",
                    written.name);
            }
        }
    }

private:
    void compare_messages(const Message& reader, const Message& writer) {
        comparison_.visit(&reader, &writer, [&] {
            if (!comparison_.step(
                    4 * (reader.fields.size() + reader.oneofs.size() + writer.fields.size())))
                return;
            std::set<std::string_view> oneofs;
            const auto members = reader.fields_by_oneof();
            for (size_t i = 0; i < reader.oneofs.size(); ++i) {
                oneofs.insert(reader.oneofs[i].name);
                check_moves(reader.oneofs[i].name, members[i], writer);
            }
            for (const auto& [number, written] : writer.by_number) {
                const std::string_view oneof = oneof_name(writer, *written);
                if (!written->is_group && (oneof.empty() || oneofs.contains(oneof)))
                    check_written(*written, oneof, reader);
            }
            for (const Field* read : members.back()) check_required(*read, writer);
            compare_scopes(reader, writer);
        });
    }

    /// A oneof keeps only one of the fields that a writer may have set together.
    void check_moves(const std::string& oneof,
                     const std::vector<const Field*>& members,
                     const Message& writer) {
        std::vector<std::string_view> moved;
        bool has_old_member = false;
        for (const Field* member : members) {
            const Field* const written = counterpart(writer, *member);
            if (written != nullptr && !written->oneof) moved.emplace_back(member->name);
            has_old_member = has_old_member || (written != nullptr && written->oneof);
        }
        if (moved.size() < (has_old_member ? 1U : 2U)) return;
        const Path::Scope path(comparison_.path(), {oneof});
        const Path::Scope field(comparison_.field(), {moved.back()});
        comparison_.report(
            moved.size() > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF",
            "is in the oneof '{0}' in {reader}, with a field that {writer} can set at the same "
            "time",
            oneof);
    }

    void check_required(const Field& read, const Message& writer) {
        const Field* const written = counterpart(writer, read);
        if (read.label != Label::required || read.is_group ||
            (written != nullptr && !written->oneof))
            return;
        const Path::Scope path(comparison_.path(), {static_cast<size_t>(read.number)});
        const Path::Scope field(comparison_.field(), {read.name});
        comparison_.report("REQUIRED_FIELD_ADDED",
                           "is required in {reader}, but missing in {writer}");
    }

    void check_written(const Field& written, std::string_view oneof, const Message& reader) {
        const std::string position =
            fmt::format("{}{}{}", oneof, oneof.empty() ? "" : "/", written.number);
        const Path::Scope path(comparison_.path(), {position});
        const Path::Scope field(comparison_.field(), {written.name});
        const Field* const read = counterpart(reader, written);
        if (read != nullptr && oneof_name(reader, *read) == oneof) {
            compare_fields(*read, written);
        } else if (!oneof.empty()) {
            comparison_.report("ONEOF_FIELD_REMOVED",
                               "is in the oneof '{0}' in {writer}, but not in {reader}", oneof);
        } else if (read == nullptr && written.label == Label::required) {
            comparison_.report("REQUIRED_FIELD_REMOVED",
                               "is required in {writer}, but missing in {reader}");
        }
    }

    void compare_fields(const Field& read, const Field& written) {
        const auto type_of = [](const Field& field) {
            return field.is_map() ? "a map" : field.type.written;
        };
        const Type encoding = encoding_of(read.type.type);
        const Type written_encoding = encoding_of(written.type.type);
        if (read.is_map() != written.is_map() || encoding != written_encoding) {
            const bool are_scalars = encoding != Type::message && written_encoding != Type::message;
            comparison_.report(are_scalars ? "FIELD_SCALAR_KIND_CHANGED" : "FIELD_KIND_CHANGED",
                               kTypesDiffer, type_of(read), type_of(written));
        } else if (read.is_map()) {
            comparison_.visit(&read, &written, [&] {
                for (const int32_t number : {1, 2})
                    compare_fields(*read.type.message->find(number),
                                   *written.type.message->find(number));
            });
        } else if (encoding == Type::message) {
            compare_named_types(read.type, written.type);
        } else if (encoding != Type::bytes && read.label != written.label &&
                   read.label != Label::none && written.label != Label::none) {
            comparison_.report("FIELD_NUMERIC_LABEL_CHANGED", kTypesDiffer,
                               kLabelNames[static_cast<size_t>(read.label)],
                               kLabelNames[static_cast<size_t>(written.label)]);
        }
    }

    void compare_named_types(const TypeName& read, const TypeName& written) {
        const bool are_known = read.message != nullptr && written.message != nullptr;
        if (are_known ? name_in_package(*read.message) != name_in_package(*written.message)
                      : read.written != written.written) {
            return comparison_.report("FIELD_NAMED_TYPE_CHANGED", kTypesDiffer, read.qualified(),
                                      written.qualified());
        }
        // The files' own messages are compared where they are declared.
        if (!are_known || read.message == written.message ||
            (read.message->file == &reader_ && written.message->file == &writer_))
            return;
        if (comparison_.passes([&] { compare_messages(*read.message, *written.message); })) return;
        comparison_.report(
            "FIELD_NAMED_TYPE_CHANGED",
            "has the imported type {0}, whose version in {reader} cannot read that in {writer}",
            read.written);
    }

    const File& reader_;
    const File& writer_;
    Comparison& comparison_;
};

}  // namespace

void compare_files(const File& reader, const File& writer, Comparison& comparison) {
    if (reader.package != writer.package) {
        comparison.report("PACKAGE_CHANGED",
                          "is in the package '{0}' in {reader} and '{1}' in {writer}",
                          reader.package, writer.package);
    }
    FilePair(reader, writer, comparison).compare_scopes(reader, writer);
}

}  // namespace ottla::schemas::protobuf
