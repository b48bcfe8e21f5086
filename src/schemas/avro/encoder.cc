// SPDX-License-Identifier: Apache-2.0
// Converts JSON to Avro's binary encoding. A missing field takes its default.
#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json_document.h"
#include "base/printable.h"
#include "schemas/avro/decimal.h"
#include "schemas/avro/logical_types.h"
#include "schemas/avro/types.h"
#include "schemas/conversion.h"
#include "schemas/json_text.h"

namespace ottla::schemas::avro {

namespace {

/// Avro's JSON has one character for each byte. `text` is valid UTF-8.
std::optional<std::string> latin1_bytes(std::string_view text) {
    std::string bytes;
    for (size_t i = 0; i < text.size(); ++i) {
        const auto first = static_cast<uint8_t>(text[i]);
        if (first > 0xc3) return std::nullopt;
        bytes += static_cast<char>(first < 0x80 ? first : first << 6 | (text[++i] & 0x3f));
    }
    return bytes;
}

/// Whether the value has the JSON type that `type` is written as.
bool has_shape(const Type& type, const Json& value) {
    const bool is_floating = type.kind == Kind::float32 || type.kind == Kind::float64;
    switch (value.kind()) {
        case Json::Kind::null: return type.kind == Kind::null;
        case Json::Kind::boolean: return type.kind == Kind::boolean;
        case Json::Kind::list: return type.kind == Kind::array;
        case Json::Kind::object: return type.kind == Kind::record || type.kind == Kind::map;
        case Json::Kind::number:
            return is_floating || type.kind == Kind::int32 || type.kind == Kind::int64 ||
                   is_short_decimal(type);
        case Json::Kind::text: break;
    }
    if (is_floating)
        return value.value() == "NaN" || value.value() == "Infinity" ||
               value.value() == "-Infinity";
    return type.kind == Kind::string || type.kind == Kind::bytes || type.kind > Kind::record;
}

/// Whether a number would come back from `type` with other digits.
bool loses_digits(const Type& type, const Json& value) {
    if (type.kind != Kind::float32 && type.kind != Kind::float64) return false;
    const auto narrow = static_cast<float>(value.as_double());
    if (const std::optional<int64_t> integer = value.as_integer()) {
        return static_cast<long double>(*integer) !=
               (type.kind == Kind::float32 ? narrow : value.as_double());
    }
    return type.kind == Kind::float32 && parse_double(java_number(narrow)) != value.as_double();
}

class Encoder {
public:
    Encoder(Unions unions, Conversion& conversion) : unions_(unions), conversion_(conversion) {}

    Result<std::string> run(const Type& type, const Json& value) {
        TRY_STATUS(write(type, value));
        return std::move(out_);
    }

private:
    Status write(const Type& type, const Json& value) {
        TRY_STATUS(conversion_.charge(
            value.value().size() + type.fields.size() + type.children.size(), out_.size()));
        if (type.kind == Kind::choice) return write_union(type, value);
        if (!has_shape(type, value)) return conversion_.mismatch(type.label(), value);
        switch (type.kind) {
            case Kind::null: return {};
            case Kind::boolean: out_ += value.is_true() ? '\1' : '\0'; return {};
            case Kind::string:
                write_string(value.value());
                return check_logical(type, value.value(), value);
            case Kind::float32: return write_floating(value, sizeof(float));
            case Kind::float64: return write_floating(value, sizeof(double));
            case Kind::bytes:
            case Kind::fixed: return write_bytes(type, value);
            case Kind::array:
            case Kind::map: return write_block(type, value);
            case Kind::record: return write_record(type, value);
            default: break;
        }
        std::optional<int64_t> number = value.as_integer();
        if (const std::optional<size_t> symbol = type.find(value.value()))
            number = static_cast<int64_t>(*symbol);
        if (!number || (type.kind == Kind::int32 && !std::in_range<int32_t>(*number))) {
            return conversion_.mismatch(type.is_named() ? "a symbol of " + type.name : type.label(),
                                        value);
        }
        append_zigzag(out_, *number);
        return check_logical(type, *number, value);
    }

    /// A default is written as every Avro reader takes it, even if it is a placeholder such as "" for a UUID.
    Status check_logical(const Type& type, const auto& content, const Json& value) {
        if (type.logical_type.empty() || is_in_default_) return {};
        const std::optional<std::string> expected = expected_instead(type, content);
        return expected ? conversion_.mismatch(*expected, value) : Status();
    }

    void write_string(std::string_view text) {
        append_zigzag(out_, std::ssize(text));
        out_ += text;
    }

    Status write_floating(const Json& value, size_t size) {
        const std::optional<uint64_t> bits = floating_bits(value, size);
        if (!bits) return conversion_.error(describe_json(value) + " is out of range");
        append_little_endian(out_, *bits, size);
        return {};
    }

    Status write_bytes(const Type& type, const Json& value) {
        const bool is_number = value.kind() == Json::Kind::number;
        const auto bytes =
            is_number ? number_to_decimal(type, value.value()) : latin1_bytes(value.value());
        if (!bytes && is_number) {
            return conversion_.mismatch(
                fmt::format("a decimal of precision {} and scale {}", type.precision, type.scale),
                value);
        }
        if (!bytes) return conversion_.mismatch("one character up to \\u00ff for each byte", value);
        if (!is_number && is_short_decimal(type) && unions_ == Unions::plain && !is_in_default_) {
            return conversion_.mismatch("a decimal as a number without quotes", value);
        }
        if (type.kind == Kind::fixed && bytes->size() != type.size)
            return conversion_.mismatch(fmt::format("{} bytes", type.size), value);
        if (!is_number) TRY_STATUS(check_logical(type, *bytes, value));
        // Confluent's serializers write top-level bytes without their length.
        const bool is_top_level = out_.empty() && conversion_.field().size() == 0;
        if (type.kind == Kind::bytes && !is_top_level) append_zigzag(out_, std::ssize(*bytes));
        out_ += *bytes;
        return {};
    }

    Status write_block(const Type& type, const Json& value) {
        if (!value.items().empty()) append_zigzag(out_, std::ssize(value.items()));
        for (size_t i = 0; i < value.items().size(); ++i) {
            const Path::Segment position =
                type.kind == Kind::map ? Path::Segment(value.keys()[i]) : i;
            const Path::Scope scope(conversion_.field(), {position});
            TRY_STATUS(conversion_.charge(position.name.size()));
            if (type.kind == Kind::map) write_string(position.name);
            TRY_STATUS(write(*type.children[0], value.items()[i]));
        }
        out_ += '\0';
        return {};
    }

    Status write_record(const Type& type, const Json& value) {
        std::vector<const Json*> given(type.fields.size());
        for (size_t i = 0; i < value.keys().size(); ++i) {
            const std::optional<size_t> position = type.find(value.keys()[i]);
            if (!position)
                return conversion_.error(
                    fmt::format("{} has no field {}", type.name, in_quotes(value.keys()[i])));
            given[*position] = &value.items()[i];
        }
        for (size_t i = 0; i < given.size(); ++i) {
            const Field& field = type.fields[i];
            const Path::Scope scope(conversion_.field(), {field.name});
            const Json* const member = given[i] != nullptr ? given[i] : field.default_value;
            if (member == nullptr) return conversion_.error("it is missing and has no default");
            const bool outer = std::exchange(is_in_default_, is_in_default_ || given[i] == nullptr);
            Status written = write(*field.type, *member);
            is_in_default_ = outer;
            if (!written) return written;
        }
        return {};
    }

    /// Takes the branch that the value names, or else the first one that it fits, exactly if possible.
    Status write_union(const Type& type, const Json& value) {
        std::vector<std::pair<size_t, const Json*>> candidates;
        if (const auto named =
                value.keys().size() == 1 ? type.find(value.keys()[0]) : std::nullopt) {
            candidates.emplace_back(*named, value.items().data());
        }
        for (const bool rounds : {false, true}) {
            for (size_t i = 0; i < type.children.size(); ++i) {
                const Type& branch = *type.children[i];
                if (has_shape(branch, value) && loses_digits(branch, value) == rounds)
                    candidates.emplace_back(i, &value);
            }
        }
        const size_t start = out_.size();
        Status first_failure;
        for (const auto& [index, content] : candidates) {
            out_.resize(start);
            append_zigzag(out_, static_cast<int64_t>(index));
            Status status = write(*type.children[index], *content);
            if (status || is_past_limit(status)) return status;
            if (first_failure) first_failure = std::move(status);
        }
        if (!first_failure) return first_failure;
        std::string labels;
        for (const Type* branch : type.children) {
            if (labels.size() < 200)
                labels.append(labels.empty() ? "" : " or ").append(branch->label());
        }
        return conversion_.mismatch(labels, value);
    }

    Unions unions_;
    Conversion& conversion_;
    std::string out_;
    bool is_in_default_ = false;
};

}  // namespace

Result<std::string> encode(const Type& type,
                           std::string_view json,
                           Unions unions,
                           Conversion& conversion) {
    TRY(const Json value, parse_json_document(json));
    return Encoder(unions, conversion).run(type, value);
}

}  // namespace ottla::schemas::avro
