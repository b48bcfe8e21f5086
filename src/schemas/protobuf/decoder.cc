// SPDX-License-Identifier: Apache-2.0
// Converts a Protobuf message to its standard JSON form. Fields without presence are written with
// their defaults, and unknown fields are left out.
#include <fmt/format.h>
#include <google/protobuf/unknown_field_set.h>
#include <google/protobuf/util/time_util.h>

#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/base64.h"
#include "base/json_writer.h"
#include "base/varint.h"
#include "schemas/conversion.h"
#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

using WireField = google::protobuf::UnknownField;
using Occurrences = std::vector<const WireField*>;

WireField::Type wire_type_of(Type type) {
    if (!is_packable(type)) return WireField::TYPE_LENGTH_DELIMITED;
    if (fixed_size(type) == 0) return WireField::TYPE_VARINT;
    return fixed_size(type) == 4 ? WireField::TYPE_FIXED32 : WireField::TYPE_FIXED64;
}

/// The last occurrence of a scalar counts.
uint64_t bits_of(const Occurrences& found) {
    if (found.empty()) return 0;
    switch (found.back()->type()) {
        case WireField::TYPE_VARINT: return found.back()->varint();
        case WireField::TYPE_FIXED32: return found.back()->fixed32();
        case WireField::TYPE_FIXED64: return found.back()->fixed64();
        default: return 0;
    }
}

std::string bytes_of(const Occurrences& found) {
    std::string bytes;
    if (found.empty()) return bytes;
    if (found.back()->type() == WireField::TYPE_LENGTH_DELIMITED)
        bytes = found.back()->length_delimited();
    if (found.back()->type() == WireField::TYPE_GROUP)
        found.back()->group().SerializeToString(&bytes);
    return bytes;
}

std::string number_json(const TypeName& type, uint64_t bits) {
    const auto low = static_cast<int32_t>(bits);
    switch (type.type) {
        case Type::float32:
        case Type::float64: return floating_json(bits, fixed_size(type.type));
        case Type::boolean: return bits != 0 ? "true" : "false";
        case Type::uint32:
        case Type::fixed32: return std::to_string(static_cast<uint32_t>(bits));
        case Type::sint32: return std::to_string(unzigzag(static_cast<uint32_t>(bits)));
        case Type::int64:
        case Type::sfixed64: return fmt::format("\"{}\"", static_cast<int64_t>(bits));
        case Type::uint64:
        case Type::fixed64: return fmt::format("\"{}\"", bits);
        case Type::sint64: return fmt::format("\"{}\"", unzigzag(bits));
        default: break;
    }
    if (type.enumeration == nullptr || !type.enumeration->names.contains(low))
        return std::to_string(low);
    return type.enumeration->full_name == "google.protobuf.NullValue"
               ? "null"
               : json_string(type.enumeration->names.at(low));
}

/// Nothing if it is out of range.
std::optional<std::string> time_text(WellKnown kind, int64_t seconds, int32_t nanos) {
    if (!is_valid_time(kind, seconds, nanos)) return std::nullopt;
    const auto print = [&](auto time) {
        time.set_seconds(seconds);
        time.set_nanos(nanos);
        return google::protobuf::util::TimeUtil::ToString(time);
    };
    return kind == WellKnown::timestamp ? print(google::protobuf::Timestamp())
                                        : print(google::protobuf::Duration());
}

class Decoder {
public:
    Decoder(const File& file, Conversion& conversion) : file_(file), conversion_(conversion) {}

    Result<std::string> run(const Message& message, std::string_view payload) {
        TRY_STATUS(read_message(message, payload));
        return out_.take();
    }

private:
    struct Parsed {
        google::protobuf::UnknownFieldSet wire;
        std::map<int32_t, Occurrences> fields;
    };

    Status parse(const Message& message, std::string_view bytes, Parsed& parsed) {
        // Each level of nesting holds a copy of its bytes.
        TRY_STATUS(
            conversion_.charge(8 * (bytes.size() + message.fields.size()), out_.written().size()));
        if (!parsed.wire.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
            return conversion_.error("the bytes are not a Protobuf message");
        std::map<size_t, int32_t> chosen;
        for (int i = 0; i < parsed.wire.field_count(); ++i) {
            const WireField& wire = parsed.wire.field(i);
            const Field* const field = message.find(wire.number());
            if (field == nullptr) continue;
            const bool is_packed =
                field->is_repeated() && wire.type() == WireField::TYPE_LENGTH_DELIMITED;
            const bool is_group =
                field->type.message != nullptr && wire.type() == WireField::TYPE_GROUP;
            if (wire.type() != wire_type_of(field->type.type) && !is_packed && !is_group) {
                const Path::Scope scope(conversion_.field(), {field->name});
                return conversion_.error("its bytes are not of the type " + field->type.written);
            }
            if (field->oneof && chosen[*field->oneof] != field->number)
                parsed.fields.erase(std::exchange(chosen[*field->oneof], field->number));
            parsed.fields[field->number].push_back(&wire);
        }
        return {};
    }

    Status read_message(const Message& message, std::string_view bytes) {
        Parsed parsed;
        TRY_STATUS(parse(message, bytes, parsed));
        auto& fields = parsed.fields;
        if (message.well_known == WellKnown::wrapper || message.well_known == WellKnown::value) {
            const int32_t number = fields.empty() ? 1 : fields.begin()->first;
            return read_field(*message.find(number), fields[number]);
        }
        if (message.well_known == WellKnown::any && !fields.empty())
            return read_any(bytes_of(fields[1]), bytes_of(fields[2]));
        if (message.well_known == WellKnown::field_mask) {
            std::string paths;
            for (const WireField* path : fields[1])
                paths += (paths.empty() ? "" : ",") + camel_case(bytes_of({path}));
            out_.text(paths);
        } else if (const auto time =
                       time_text(message.well_known, static_cast<int64_t>(bits_of(fields[1])),
                                 static_cast<int32_t>(bits_of(fields[2])))) {
            out_.text(*time);
        } else {
            out_.open('{');
            if (message.well_known != WellKnown::any) TRY_STATUS(read_members(message, parsed));
            out_.close('}');
        }
        return {};
    }

    Status read_members(const Message& message, const Parsed& parsed) {
        const Occurrences none;
        for (const auto& [number, field] : message.by_number) {
            const Occurrences& found =
                parsed.fields.contains(number) ? parsed.fields.at(number) : none;
            if (found.empty() && field->has_presence() && !field->is_repeated()) continue;
            out_.key(field->json_name);
            TRY_STATUS(read_field(*field, found));
        }
        return {};
    }

    Status read_any(const std::string& url, const std::string& bytes) {
        const Path::Scope scope(conversion_.field(), {"value"});
        TRY_STATUS(conversion_.charge(16 * file_.dependencies.size()));
        const Message* const type = file_.find_by_url(url);
        out_.open('{').key("@type").text(url);
        if (type == nullptr) {
            out_.key("value").text(to_base64(bytes));
        } else if (type->well_known != WellKnown::none) {
            out_.key("value");
            TRY_STATUS(read_message(*type, bytes));
        } else {
            Parsed parsed;
            TRY_STATUS(parse(*type, bytes, parsed));
            TRY_STATUS(read_members(*type, parsed));
        }
        out_.close('}');
        return {};
    }

    Status read_field(const Field& field, const Occurrences& found) {
        const Path::Scope scope(conversion_.field(), {field.name});
        if (!field.is_repeated()) return read_value(field.type, found);
        out_.open(field.is_map() ? '{' : '[');
        for (const WireField* wire : found) TRY_STATUS(read_elements(field, wire));
        out_.close(field.is_map() ? '}' : ']');
        return {};
    }

    Status read_elements(const Field& field, const WireField* wire) {
        if (field.is_map()) return read_entry(*field.type.message, bytes_of({wire}));
        if (!is_packable(field.type.type) || wire->type() != WireField::TYPE_LENGTH_DELIMITED)
            return read_value(field.type, {wire});
        const size_t size = fixed_size(field.type.type);
        for (std::string_view rest = wire->length_delimited(); !rest.empty();) {
            TRY_STATUS(conversion_.charge(0, out_.written().size()));
            const std::optional<uint64_t> bits =
                size == 0 ? take_varint(rest) : take_little_endian(rest, size);
            if (!bits) return conversion_.error("its last element is truncated");
            out_.raw(number_json(field.type, *bits));
        }
        return {};
    }

    Status read_entry(const Message& entry, const std::string& bytes) {
        Parsed parsed;
        TRY_STATUS(parse(entry, bytes, parsed));
        const TypeName& key_type = entry.find(1)->type;
        std::string number = number_json(key_type, bits_of(parsed.fields[1]));
        std::erase(number, '"');
        out_.key(is_packable(key_type.type) ? number : bytes_of(parsed.fields[1]));
        return read_value(entry.find(2)->type, parsed.fields[2]);
    }

    Status read_value(const TypeName& type, const Occurrences& found) {
        TRY_STATUS(conversion_.charge(0, out_.written().size()));
        if (type.message != nullptr) {
            // The occurrences of a message are merged, as if they were one.
            std::string bytes;
            for (const WireField* wire : found) bytes += bytes_of({wire});
            return read_message(*type.message, bytes);
        }
        if (is_packable(type.type)) {
            out_.raw(number_json(type, bits_of(found)));
        } else {
            out_.text(type.type == Type::string ? bytes_of(found) : to_base64(bytes_of(found)));
        }
        return {};
    }

    const File& file_;
    Conversion& conversion_;
    JsonWriter out_;
};

}  // namespace

Result<std::string> decode(const Message& message,
                           std::string_view payload,
                           Conversion& conversion) {
    return Decoder(*message.file, conversion).run(message, payload);
}

}  // namespace ottla::schemas::protobuf
