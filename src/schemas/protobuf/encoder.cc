// SPDX-License-Identifier: Apache-2.0
// Converts the standard JSON form of a Protobuf message to the bytes that protoc would write.
#include <fmt/format.h>
#include <google/protobuf/util/time_util.h>
#include <re2/re2.h>

#include <array>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/base64.h"
#include "base/java_text.h"
#include "base/json_document.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "base/varint.h"
#include "schemas/conversion.h"
#include "schemas/json_text.h"
#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

enum class WireType : uint8_t { varint, fixed64, delimited, group_start, group_end, fixed32 };

void append_tag(std::string& out, int32_t number, WireType type) {
    append_varint(out, static_cast<uint64_t>(number) << 3U | static_cast<uint8_t>(type));
}

void append_delimited(std::string& out, int32_t number, std::string_view bytes) {
    append_tag(out, number, WireType::delimited);
    append_varint(out, bytes.size());
    out += bytes;
}

void append_field(std::string& out, const Field& field, std::string_view bytes) {
    if (!field.is_delimited && !is_packable(field.type.type))
        return append_delimited(out, field.number, bytes);
    const size_t size = fixed_size(field.type.type);
    const WireType scalar = size == 0   ? WireType::varint
                            : size == 4 ? WireType::fixed32
                                        : WireType::fixed64;
    append_tag(out, field.number, field.is_delimited ? WireType::group_start : scalar);
    out += bytes;
    if (field.is_delimited) append_tag(out, field.number, WireType::group_end);
}

/// From a number or a string.
template <class Integer>
std::optional<uint64_t> integer_bits(const Json& value, bool is_zigzag = false) {
    if (!std::isfinite(parse_double(value.value()).value_or(NAN))) return std::nullopt;
    const DecimalNumber number(value.value());
    const auto integer =
        whole_number<Integer>((number.is_negative ? "-" : "") + number.scaled(0, 20).value_or(""));
    if (!integer) return std::nullopt;
    return is_zigzag ? zigzag(static_cast<int64_t>(*integer)) : static_cast<uint64_t>(*integer);
}

/// Whether null is a value of the type, and not its absence.
bool holds_null(const TypeName& type) {
    if (type.message != nullptr) return type.message->well_known == WellKnown::value;
    return type.enumeration != nullptr &&
           type.enumeration->full_name == "google.protobuf.NullValue";
}

std::optional<uint64_t> number_bits(const TypeName& type, const Json& value) {
    switch (type.type) {
        case Type::float32:
        case Type::float64: return floating_bits(value, fixed_size(type.type));
        case Type::uint32:
        case Type::fixed32: return integer_bits<uint32_t>(value);
        case Type::uint64:
        case Type::fixed64: return integer_bits<uint64_t>(value);
        case Type::int64:
        case Type::sfixed64:
        case Type::sint64: return integer_bits<int64_t>(value, type.type == Type::sint64);
        case Type::boolean:
            if (value.is_true() || value.value() == "true") return 1;
            if (value.kind() == Json::Kind::boolean || value.value() == "false") return 0;
            return std::nullopt;
        case Type::enumeration:
            if (value.kind() == Json::Kind::null && holds_null(type)) return 0;
            if (type.enumeration->numbers.contains(value.value()))
                return type.enumeration->numbers.at(value.value());
            if (const auto bits = integer_bits<int32_t>(value);
                bits && type.enumeration->is_closed &&
                !type.enumeration->names.contains(static_cast<int32_t>(*bits)))
                return std::nullopt;
            [[fallthrough]];
        default: return integer_bits<int32_t>(value, type.type == Type::sint32);
    }
}

std::optional<std::string> duration_bytes(std::string_view text) {
    if (!text.ends_with('s')) return std::nullopt;
    text.remove_suffix(1);
    const DecimalNumber number(text);
    const std::optional<std::string> digits = number.scaled(9, 21);
    if (!digits || !std::isfinite(parse_double(text).value_or(NAN))) return std::nullopt;
    const std::string padded = fmt::format("{:0>21}", *digits);
    const int sign = number.is_negative ? -1 : 1;
    google::protobuf::Duration duration;
    duration.set_seconds(sign * *whole_number<int64_t>(padded.substr(0, 12)));
    duration.set_nanos(sign * *whole_number<int32_t>(padded.substr(12)));
    if (!is_valid_time(WellKnown::duration, duration.seconds(), duration.nanos()))
        return std::nullopt;
    return duration.SerializeAsString();
}

/// RFC 3339. TimeUtil::FromString ends the process if the offset moves the time out of range.
std::optional<std::string> timestamp_bytes(const std::string& text) {
    namespace chrono = std::chrono;
    static const RE2 form(R"((\d{1,4})-(\d\d?)-(\d\d?)T([01]?\d|2[0-3]):([0-5]?\d):([0-5]?\d))"
                          R"((?:\.(\d{1,9})\d*)?(?:Z|([+-])([01]?\d|2[0-3]):([0-5]?\d)))");
    std::array<re2::StringPiece, 11> parts;
    if (!form.Match(text, 0, text.size(), RE2::ANCHOR_BOTH, parts.data(), parts.size()))
        return std::nullopt;
    const auto part = [&](size_t i) { return std::string_view(parts[i].data(), parts[i].size()); };
    const auto number = [&](size_t i) { return whole_number<int32_t>(part(i)).value_or(0); };
    const auto date = chrono::year(number(1)) / number(2) / number(3);
    if (!date.ok()) return std::nullopt;
    const int offset = (part(8) == "-" ? -60 : 60) * (number(9) * 60 + number(10));
    const int64_t seconds = chrono::sys_seconds(chrono::sys_days(date)).time_since_epoch().count() +
                            (number(4) * 3600 + number(5) * 60 + number(6) - offset);
    if (!is_valid_time(WellKnown::timestamp, seconds, 0)) return std::nullopt;
    google::protobuf::Timestamp time;
    time.set_seconds(seconds);
    time.set_nanos(*whole_number<int32_t>(fmt::format("{:0<9}", part(7))));
    return time.SerializeAsString();
}

/// The bytes of a message that JSON writes as a string.
std::optional<std::string> bytes_of_text(WellKnown kind, const std::string& text) {
    if (kind == WellKnown::duration) return duration_bytes(text);
    if (kind == WellKnown::timestamp) return timestamp_bytes(text);
    if (kind != WellKnown::field_mask) return std::nullopt;
    std::string out;
    std::string path;
    for (const char c : text + ',') {
        if (c >= 'A' && c <= 'Z') path += '_';
        if (c != ',') path += c;
        if (c == ',' && !path.empty())
            append_delimited(out, 1, ascii_lower(std::exchange(path, {})));
    }
    return out;
}

/// For a Timestamp or a Duration that is given by its fields.
bool is_time_out_of_range(WellKnown kind, const Json& object) {
    const auto member = [&](std::string_view name) {
        const Json* const value = object.find(name);
        return static_cast<int64_t>(value == nullptr ? 0
                                                     : integer_bits<int64_t>(*value).value_or(0));
    };
    return (kind == WellKnown::timestamp || kind == WellKnown::duration) &&
           !is_valid_time(kind, member("seconds"), member("nanos"));
}

class Encoder {
public:
    Encoder(const File& file, Conversion& conversion) : file_(file), conversion_(conversion) {}

    Result<std::string> message_bytes(const Message& message, const Json& value) {
        if (message.well_known == WellKnown::wrapper || message.well_known == WellKnown::value) {
            // The fields of google.protobuf.Value, in the order of Json::Kind.
            constexpr std::array<int32_t, 6> kValueFields{1, 4, 2, 3, 6, 5};
            const Field* const field =
                message.find(message.well_known == WellKnown::value
                                 ? kValueFields[static_cast<size_t>(value.kind())]
                                 : 1);
            if (field != nullptr) return field_bytes(*field, value);
        }
        if (value.kind() == Json::Kind::text) {
            if (std::optional<std::string> bytes = bytes_of_text(message.well_known, value.value()))
                return *std::move(bytes);
        }
        if (value.kind() != Json::Kind::object)
            return conversion_.mismatch(message.full_name, value);
        if (message.well_known == WellKnown::any && value.text("@type")) return any_bytes(value);
        if (is_time_out_of_range(message.well_known, value))
            return conversion_.error("it is out of range for " + message.full_name);
        return member_bytes(message, value, false);
    }

private:
    Result<std::string> member_bytes(const Message& message, const Json& object, bool is_in_any) {
        TRY_STATUS(conversion_.charge(message.fields.size()));
        std::map<int32_t, std::string> encoded;
        std::set<size_t> oneofs;
        for (size_t i = 0; i < object.keys().size(); ++i) {
            const std::string& key = object.keys()[i];
            if (is_in_any && key == "@type") continue;
            if (!message.by_name.contains(key))
                return conversion_.error(
                    fmt::format("{} has no field {}", message.full_name, in_quotes(key)));
            const Field& field = *message.by_name.at(key);
            if (object.items()[i].kind() == Json::Kind::null &&
                (field.is_repeated() || !holds_null(field.type)))
                continue;
            if (encoded.contains(field.number) ||
                (field.oneof && !oneofs.insert(*field.oneof).second)) {
                return conversion_.error(fmt::format(
                    "{} is given twice, or with another field of its oneof", in_quotes(key)));
            }
            if (field.number < 1 || field.number > kMaxFieldNumber ||
                message.find(field.number) != &field) {
                return conversion_.error(
                    fmt::format("the number of {} is invalid or used twice", in_quotes(key)));
            }
            TRY(encoded[field.number], field_bytes(field, object.items()[i]));
        }
        for (const Field& field : message.fields) {
            if (!field.is_required || encoded.contains(field.number)) continue;
            const Path::Scope scope(conversion_.field(), {field.name});
            return conversion_.error("it is required but missing");
        }
        std::string out;
        for (const auto& [number, bytes] : encoded) out += bytes;
        return out;
    }

    Result<std::string> any_bytes(const Json& object) {
        const Path::Scope scope(conversion_.field(), {"value"});
        TRY_STATUS(conversion_.charge(16 * file_.dependencies.size()));
        const std::string& url = object.find("@type")->value();
        const Message* const type = file_.find_by_url(url);
        const bool has_members = type != nullptr && type->well_known == WellKnown::none;
        if (!has_members && (object.find("value") == nullptr || object.keys().size() != 2)) {
            return conversion_.error(fmt::format(
                "an Any of the type {} needs \"value\" and nothing else", in_quotes(url)));
        }
        TRY(const std::string bytes,
            has_members ? member_bytes(*type, object, true)
                        : value_bytes({"bytes", Type::bytes, type}, *object.find("value")));
        std::string out;
        append_delimited(out, 1, url);
        if (!bytes.empty()) append_delimited(out, 2, bytes);
        return out;
    }

    /// With the tags.
    Result<std::string> field_bytes(const Field& field, const Json& value) {
        const Path::Scope scope(conversion_.field(), {field.name});
        std::string out;
        if (!field.is_repeated()) {
            TRY(const std::string bytes, value_bytes(field.type, value));
            const bool is_default = is_packable(field.type.type)
                                        ? bytes.find_first_not_of('\0') == std::string::npos
                                        : bytes.empty();
            if (field.has_presence() || !is_default) append_field(out, field, bytes);
            return out;
        }
        if (value.kind() != (field.is_map() ? Json::Kind::object : Json::Kind::list))
            return conversion_.mismatch(field.is_map() ? "an object" : "an array", value);
        std::string packed;
        for (size_t i = 0; i < value.items().size(); ++i) {
            const Path::Scope element(conversion_.field(),
                                      {field.is_map() ? Path::Segment(value.keys()[i]) : i});
            TRY(const std::string bytes,
                field.is_map() ? entry_bytes(*field.type.message, value.keys()[i], value.items()[i])
                               : value_bytes(field.type, value.items()[i]));
            if (field.is_packed) {
                packed += bytes;
            } else {
                append_field(out, field, bytes);
            }
        }
        if (!packed.empty()) append_delimited(out, field.number, packed);
        return out;
    }

    Result<std::string> entry_bytes(const Message& entry,
                                    const std::string& name,
                                    const Json& value) {
        TRY(const Json key, Json::parse(jackson_string(name)));
        std::string out;
        for (const int32_t number : {1, 2}) {
            TRY(const std::string bytes,
                value_bytes(entry.find(number)->type, number == 1 ? key : value));
            append_field(out, *entry.find(number), bytes);
        }
        return out;
    }

    /// Without a tag or a length.
    Result<std::string> value_bytes(const TypeName& type, const Json& value) {
        TRY_STATUS(conversion_.charge(value.value().size()));
        if (type.message != nullptr) return message_bytes(*type.message, value);
        if (type.type == Type::string && value.kind() == Json::Kind::text) return value.value();
        if (type.type == Type::bytes && value.kind() == Json::Kind::text) {
            if (std::optional<std::string> bytes = from_any_base64(value.value()))
                return *std::move(bytes);
        }
        const std::optional<uint64_t> bits =
            is_packable(type.type) ? number_bits(type, value) : std::nullopt;
        if (!bits)
            return conversion_.mismatch(type.type == Type::bytes ? "bytes in base64" : type.written,
                                        value);
        std::string out;
        fixed_size(type.type) == 0 ? append_varint(out, *bits)
                                   : append_little_endian(out, *bits, fixed_size(type.type));
        return out;
    }

    const File& file_;
    Conversion& conversion_;
};

}  // namespace

Result<std::string> encode(const Message& message, std::string_view json, Conversion& conversion) {
    TRY(const Json value, parse_json_document(json));
    return Encoder(*message.file, conversion).message_bytes(message, value);
}

}  // namespace ottla::schemas::protobuf
