// SPDX-License-Identifier: Apache-2.0
#include "app/cli/record_text.h"

#include <fmt/format.h>

#include <chrono>

#include "app/common/json_view.h"
#include "base/base64.h"
#include "base/java_text.h"
#include "base/json_string.h"
#include "base/json_writer.h"
#include "base/numbers.h"
#include "base/printable.h"

namespace ottla::app {
namespace {

using Bytes = std::optional<std::string>;

void write_bytes_field(const std::string& name,
                       const Bytes& bytes,
                       JsonWriter& out,
                       bool is_json = false) {
    if (!bytes || is_json) {
        out.key(name).raw(bytes.value_or("null"));
        return;
    }
    out.key(name).text(*bytes);
    if (!is_utf8(*bytes)) out.key(name + "_base64").text(to_base64(*bytes));
}

std::string headers_json(const std::vector<client::Header>& headers) {
    JsonWriter out = JsonWriter::spaced();
    out.open('[');
    for (const client::Header& header : headers) {
        write_bytes_field("key", header.key, out.open('{'));
        write_bytes_field("value", header.value, out);
        out.close('}');
    }
    return out.close(']').take();
}

Bytes nullable_text(const JsonView& json) { return json.is_null() ? Bytes() : json.text(); }

std::string ascii_part(std::string text) {
    std::erase_if(text, [](unsigned char c) { return c >= 0x80; });
    return text;
}

Result<Bytes> read_bytes(JsonView::Fields& fields,
                         std::string_view name,
                         std::string_view encoded_name) {
    const JsonView encoded = fields[encoded_name];
    if (encoded.is_null()) return nullable_text(fields[name]);
    Bytes bytes = from_any_base64(encoded.text());
    if (!bytes || !encoded.is_string())
        return encoded.error(fmt::format("\"{}\" is not base64", encoded_name));
    // A dump has both fields. Its text replaces what is not UTF-8, so only the ASCII parts can be compared.
    const Bytes text = nullable_text(fields[name]);
    if (text && !text->empty() && ascii_part(*text) != ascii_part(*bytes))
        return encoded.error(
            fmt::format(R"("{}" and "{}" differ; remove one)", name, encoded_name));
    return bytes;
}

Status read_headers(const JsonView& json, InputRecord& record) {
    constexpr std::string_view kFields[] = {"key", "value", "key_base64", "value_base64"};
    constexpr std::string_view kShape =
        R"("headers" must be an object, or a list of objects with "key" and "value")";
    if (!json.is_null() && !json.is_object() && !json.is_list()) return json.error(kShape);
    for (auto item = json.first_item(); item; item = item->next_item()) {
        if (json.is_object()) {
            std::string name = item->text();
            item = item->next_item();
            TRY_STATUS(record.add_header(std::move(name), nullable_text(*item)));
            continue;
        }
        if (!item->is_object()) return json.error(kShape);
        TRY(auto fields, item->fields(kFields));
        TRY(Bytes key, read_bytes(fields, "key", "key_base64"));
        if (!key) return json.error(kShape);
        TRY(Bytes value, read_bytes(fields, "value", "value_base64"));
        TRY_STATUS(record.add_header(*std::move(key), std::move(value)));
    }
    return {};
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
    JsonWriter out = JsonWriter::spaced();
    out.open('{').key("partition").number(record.partition).key("offset").number(record.offset);
    out.key("timestamp").number(record.timestamp);
    write_bytes_field("key", record.key, out, record.json_parts.key);
    write_bytes_field("value", record.value, out, record.json_parts.value);
    out.key("headers").raw(headers_json(record.headers)).key("topic").text(record.topic);
    if (record.transaction != client::TransactionOutcome::committed)
        out.key("transaction")
            .text(record.transaction == client::TransactionOutcome::open ? "open" : "aborted");
    return out.close('}').take();
}

Status InputRecord::add_header(std::string name, std::optional<std::string> content) {
    if (headers.size() == kMaxInputHeaders) {
        return fail(ErrorCode::message_too_large,
                    fmt::format("more than {} headers, which is the limit", kMaxInputHeaders));
    }
    headers.push_back({std::move(name), std::move(content)});
    return {};
}

Result<InputRecord> parse_record_json(std::string_view line, JsonParts json_parts) {
    // "topic" and "offset" only say where a dumped record came from.
    constexpr std::string_view kFields[] = {
        "key",        "value",        "headers",     "timestamp", "partition",
        "key_base64", "value_base64", "transaction", "topic",     "offset"};
    TRY(const JsonView json, JsonView::parse(line, JsonView::Source::line));
    TRY(auto fields, json.fields(kFields));
    if (!fields.contains("value") && !fields.contains("value_base64")) {
        return json.error(R"(must be a JSON object with "value" or "value_base64")");
    }
    InputRecord record;
    TRY(record.key, read_bytes(fields, "key", "key_base64"));
    TRY(record.value, read_bytes(fields, "value", "value_base64"));
    if (json_parts.key && fields["key"].is_string()) record.key = json_string(*record.key);
    if (json_parts.value && fields["value"].is_string()) record.value = json_string(*record.value);
    if ((json_parts.key && !fields["key_base64"].is_null()) ||
        (json_parts.value && !fields["value_base64"].is_null()))
        return json.error("bytes in base64 cannot be encoded with a schema");
    TRY_STATUS(read_headers(fields["headers"], record));
    if (const Bytes outcome = nullable_text(fields["transaction"])) {
        if (outcome != "open" && outcome != "aborted")
            return json.error(R"("transaction" must be "open" or "aborted")");
        record.transaction = outcome == "open" ? client::TransactionOutcome::open
                                               : client::TransactionOutcome::aborted;
    }
    TRY(record.timestamp, fields["timestamp"].integer("timestamp", -1, INT64_MAX));
    TRY(const auto partition, fields["partition"].integer("partition", 0, INT32_MAX));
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
