// SPDX-License-Identifier: Apache-2.0
#include "app/cli/record_text.h"

#include <fmt/format.h>

#include <chrono>

#include "base/base64.h"
#include "base/java_text.h"
#include "base/json.h"
#include "base/json_string.h"
#include "base/numbers.h"
#include "base/printable.h"

namespace ottla::app {
namespace {

using Bytes = std::optional<std::string>;

std::string json_field(std::string_view name, const Bytes& bytes) {
    if (!bytes) return fmt::format("\"{}\": null", name);
    std::string field = fmt::format("\"{}\": {}", name, json_string(*bytes));
    if (!is_utf8(*bytes)) field += fmt::format(", \"{}_base64\": \"{}\"", name, to_base64(*bytes));
    return field;
}

std::string headers_json(const std::vector<client::Header>& headers) {
    std::string list;
    for (const client::Header& header : headers) {
        list += fmt::format("{}{{{}, {}}}", list.empty() ? "" : ", ", json_field("key", header.key),
                            json_field("value", header.value));
    }
    return "[" + list + "]";
}

Result<Bytes> read_text(const Json* value, std::string_view name) {
    if (value == nullptr || value->kind() == Json::Kind::null) return std::nullopt;
    if (value->kind() == Json::Kind::text) return value->value();
    return fail(ErrorCode::malformed, fmt::format("{} must be a string or null", quoted(name)));
}

Result<Bytes> read_bytes(const Json& object, const std::string& name) {
    const std::string encoded_name = name + "_base64";
    TRY(const Bytes encoded, read_text(object.find(encoded_name), encoded_name));
    if (!encoded) return read_text(object.find(name), name);
    if (Bytes bytes = from_any_base64(*encoded)) return bytes;
    return fail(ErrorCode::malformed, fmt::format("\"{}\" is not base64", encoded_name));
}

Result<std::vector<client::Header>> read_headers(const Json* json) {
    std::vector<client::Header> headers;
    if (json == nullptr || json->kind() == Json::Kind::null) return headers;
    const auto malformed =
        fail(ErrorCode::malformed,
             R"("headers" must be an object, or a list of objects with "key" and "value")");
    const bool is_object = json->kind() == Json::Kind::object;
    if (!is_object && json->kind() != Json::Kind::list) return malformed;
    for (size_t i = 0; i < json->items().size(); ++i) {
        const Json& item = json->items()[i];
        TRY(Bytes key, is_object ? Result<Bytes>(json->keys()[i]) : read_bytes(item, "key"));
        if (!key) return malformed;
        TRY(Bytes value, is_object ? read_text(&item, *key) : read_bytes(item, "value"));
        headers.push_back({*std::move(key), std::move(value)});
    }
    return headers;
}

Result<std::optional<int64_t>> read_integer(const Json& object,
                                            std::string_view name,
                                            int64_t min,
                                            int64_t max) {
    const Json* const json = object.find(name);
    if (json == nullptr || json->kind() == Json::Kind::null) return std::nullopt;
    const auto number = json->as_integer();
    if (number && *number >= min && *number <= max) return number;
    return fail(ErrorCode::malformed,
                fmt::format("\"{}\" must be an integer from {} to {}", name, min, max));
}

std::string iso_time(int64_t timestamp) {
    constexpr int64_t kYear10000 = 253'402'300'800'000;
    if (timestamp < 0 || timestamp >= kYear10000) return std::to_string(timestamp);
    const std::chrono::sys_time time{std::chrono::milliseconds(timestamp)};
    const std::chrono::year_month_day date(std::chrono::floor<std::chrono::days>(time));
    return fmt::format("{}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                       static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                       timestamp / 3'600'000 % 24, timestamp / 60'000 % 60, timestamp / 1000 % 60,
                       timestamp % 1000);
}

}  // namespace

std::string unescape(std::string_view text) {
    constexpr std::string_view kLetters = "nrt0\\";
    constexpr std::string_view kCharacters("\n\r\t\0\\", 5);
    std::string out;
    while (!text.empty()) {
        const bool is_escape = text.size() >= 2 && text[0] == '\\';
        const bool is_hex = is_escape && text[1] == 'x' && text.size() >= 4;
        const auto byte = is_hex ? whole_number<uint8_t>(text.substr(2, 2), 16) : std::nullopt;
        if (byte) {
            out += static_cast<char>(*byte);
            text.remove_prefix(4);
        } else if (is_escape && kLetters.contains(text[1])) {
            out += kCharacters[kLetters.find(text[1])];
            text.remove_prefix(2);
        } else {
            out += text[0];
            text.remove_prefix(1);
        }
    }
    return out;
}

std::string record_json(const RecordView& record) {
    return fmt::format(
        R"({{"partition": {}, "offset": {}, "timestamp": {}, {}, {}, "headers": {}, "topic": {}}})",
        record.partition, record.offset, record.timestamp, json_field("key", record.key),
        json_field("value", record.value), headers_json(record.headers), json_string(record.topic));
}

Result<InputRecord> parse_record_json(std::string_view line) {
    const auto json = Json::parse(line);
    if (!json) return fail(ErrorCode::malformed, "not valid JSON");
    if (json->find("value") == nullptr && json->find("value_base64") == nullptr) {
        return fail(ErrorCode::malformed,
                    R"(must be a JSON object with "value" or "value_base64")");
    }
    InputRecord record;
    TRY(record.key, read_bytes(*json, "key"));
    TRY(record.value, read_bytes(*json, "value"));
    TRY(record.headers, read_headers(json->find("headers")));
    TRY(record.timestamp, read_integer(*json, "timestamp", -1, INT64_MAX));
    TRY(const auto partition, read_integer(*json, "partition", 0, INT32_MAX));
    if (partition) record.partition = static_cast<int32_t>(*partition);
    return record;
}

RecordFormat::Encoding RecordFormat::take_encoding(char field, std::string_view& rest) {
    struct Suffix {
        std::string_view text;
        std::string_view fields;
        Encoding encoding;
    };
    for (const Suffix& suffix :
         {Suffix{"{hex}", "kvsh", Encoding::hex}, Suffix{"{base64}", "kvsh", Encoding::base64},
          Suffix{"{json}", "kvsh", Encoding::json}, Suffix{"{iso}", "dT", Encoding::iso}}) {
        if (!rest.starts_with(suffix.text) || !suffix.fields.contains(field)) continue;
        rest.remove_prefix(suffix.text.size());
        return suffix.encoding;
    }
    return Encoding::plain;
}

Result<RecordFormat> RecordFormat::parse(std::string_view text) {
    constexpr std::string_view kFields = "tpodTkvshKVS%";
    RecordFormat format;
    while (!text.empty()) {
        const size_t percent = text.find('%');
        Piece& piece = format.pieces_.emplace_back();
        piece.literal = unescape(text.substr(0, percent));
        if (percent == std::string_view::npos) break;
        text.remove_prefix(percent + 1);
        if (text.empty() || !kFields.contains(text.front())) {
            return fail(ErrorCode::invalid_argument,
                        fmt::format("--format: unknown placeholder %{}; use %t, %p, %o, %d, %k, "
                                    "%v, %h, %K, %V or %%",
                                    text.substr(0, 1)));
        }
        piece.field = text.front();
        text.remove_prefix(1);
        piece.encoding = take_encoding(piece.field, text);
    }
    return format;
}

std::string RecordFormat::encode(const Bytes& bytes, Encoding encoding) {
    // "null" is valid base64, so it would decode to three wrong bytes.
    if (!bytes) return encoding == Encoding::hex || encoding == Encoding::base64 ? "" : "null";
    if (encoding == Encoding::base64) return to_base64(*bytes);
    if (encoding == Encoding::json) return json_string(*bytes);
    if (encoding != Encoding::hex) return *bytes;
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::string hex;
    for (const char c : *bytes) {
        hex += kDigits[static_cast<uint8_t>(c) / 16U];
        hex += kDigits[static_cast<uint8_t>(c) % 16U];
    }
    return hex;
}

std::string RecordFormat::field_text(const Piece& piece, const RecordView& record) {
    const auto size = [](const Bytes& bytes) {
        return bytes ? std::to_string(bytes->size()) : "-1";
    };
    switch (piece.field) {
        case 't': return std::string(record.topic);
        case 'p': return std::to_string(record.partition);
        case 'o': return std::to_string(record.offset);
        case 'd':
        case 'T':
            return piece.encoding == Encoding::iso ? iso_time(record.timestamp)
                                                   : std::to_string(record.timestamp);
        case 'k': return encode(record.key, piece.encoding);
        case 'v':
        case 's': return encode(record.value, piece.encoding);
        case 'K': return size(record.key);
        case 'V':
        case 'S': return size(record.value);
        case '%': return "%";
        default: break;
    }
    if (piece.encoding == Encoding::json) return headers_json(record.headers);
    std::string text;
    for (const client::Header& header : record.headers) {
        text += fmt::format("{}{}={}", text.empty() ? "" : ",", header.key,
                            encode(header.value, piece.encoding));
    }
    return text;
}

void RecordFormat::append(std::string& out, const RecordView& record, bool for_terminal) const {
    for (const Piece& piece : pieces_) {
        out += piece.literal;
        if (piece.field == 0) continue;
        const std::string text = field_text(piece, record);
        out += for_terminal ? printable(text, SIZE_MAX) : text;
    }
}

}  // namespace ottla::app
