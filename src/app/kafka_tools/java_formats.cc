// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/java_formats.h"

#include <fmt/format.h>

#include <array>
#include <bit>
#include <cctype>
#include <charconv>
#include <cmath>

#include "base/java_text.h"
#include "base/json_writer.h"
#include "base/numbers.h"
#include "protocol/message.h"

namespace ottla::app {
namespace java_formats {
namespace {

template <class Integer>
Result<Integer> big_endian(std::string_view bytes) {
    if (bytes.size() != sizeof(Integer)) {
        return fail(ErrorCode::malformed, fmt::format("the deserializer requires {} bytes, not {}",
                                                      sizeof(Integer), bytes.size()));
    }
    uint64_t number = 0;
    for (const char byte : bytes) number = number << 8U | static_cast<uint8_t>(byte);
    return static_cast<Integer>(number);
}

template <class Integer>
Result<std::string> integer_text(std::string_view bytes) {
    TRY(const Integer number, big_endian<Integer>(bytes));
    return std::to_string(number);
}

/// As Double.toString: the shortest digits, with an exponent outside 0.001 to 10^7.
template <class Float, class Bits>
Result<std::string> float_text(std::string_view bytes) {
    TRY(const Bits bits, big_endian<Bits>(bytes));
    const auto number = std::bit_cast<Float>(bits);
    if (std::isnan(number)) return "NaN";
    if (std::isinf(number)) return number < 0 ? "-Infinity" : "Infinity";
    const double size = std::abs(static_cast<double>(number));
    const bool is_plain = size == 0 || (size >= 1e-3 && size < 1e7);
    std::array<char, 64> buffer{};
    const std::string_view text(
        buffer.data(),
        std::to_chars(buffer.begin(), buffer.end(), number,
                      is_plain ? std::chars_format::fixed : std::chars_format::scientific)
            .ptr);
    const size_t e = text.find('e');
    std::string digits = fmt::format("{}{}", text.substr(0, e), text.contains('.') ? "" : ".0");
    if (is_plain) return digits;
    return fmt::format("{}E{}{}", digits, text[e + 1] == '-' ? "-" : "",
                       whole_number<int>(text.substr(e + 2)).value_or(0));
}

Result<std::string> boolean_text(std::string_view bytes) {
    TRY(const uint8_t byte, big_endian<uint8_t>(bytes));
    if (byte > 1) return fail(ErrorCode::malformed, "a Boolean must be 0 or 1");
    return byte == 1 ? "true" : "false";
}

Result<std::string> uuid_text(std::string_view bytes) {
    std::string masked(bytes);
    for (char& c : masked) c = std::isxdigit(static_cast<unsigned char>(c)) != 0 ? '0' : c;
    if (masked == "00000000-0000-0000-0000-000000000000") return ascii_lower(bytes);
    return fail(ErrorCode::malformed, "the deserializer requires a UUID as text");
}

Result<std::string> bytes_text(std::string_view bytes) {
    std::string text;
    for (const char c : bytes) {
        text += c >= ' ' && c <= '~' && c != '\\'
                    ? std::string(1, c)
                    : fmt::format("\\x{:02X}", static_cast<uint8_t>(c));
    }
    return text;
}

Result<std::string> same_text(std::string_view bytes) { return std::string(bytes); }

Result<std::string> void_text(std::string_view) {
    return fail(ErrorCode::malformed, "the deserializer requires null");
}

Result<std::string> message_text(const std::string& name, int16_t version, std::string_view body) {
    const protocol::MessageRow* const row = protocol::find_message(name);
    if (row == nullptr || version < row->min_version || version > row->max_version) {
        return fail(ErrorCode::malformed, fmt::format("{} has no version {}", name, version));
    }
    TRY(const auto message, protocol::AnyMessage::decode(*row, version, Buffer::copy_of(body)));
    return message.json(version);
}

/// A key starts with its type, and a value with its version. Empty for a key of another type.
Result<std::string> record_text(const std::string& name,
                                int16_t type,
                                std::string_view key,
                                const std::optional<std::string>& value) {
    TRY(const int16_t actual_type, big_endian<int16_t>(key.substr(0, 2)));
    if (actual_type != type) return "";
    TRY(const std::string key_text, message_text(name + "Key", 0, key.substr(2)));
    JsonWriter out;
    out.open('{').key("key").open('{').key("type").number(type).key("data").raw(key_text).close(
        '}');
    if (!value) return out.key("value").null().close('}').take();
    TRY(const int16_t version, big_endian<int16_t>(value->substr(0, 2)));
    TRY(const std::string data, message_text(name + "Value", version, value->substr(2)));
    out.key("value").open('{').key("version").number(version).key("data").raw(data).close('}');
    return out.close('}').take();
}

Result<std::string> offset_text(std::string_view key, const std::optional<std::string>& value) {
    TRY(std::string text, record_text("OffsetCommit", 1, key, value));
    if (!text.empty()) return text;
    return record_text("LegacyOffsetCommit", 0, key, value);
}

Result<std::string> group_text(std::string_view key, const std::optional<std::string>& value) {
    return record_text("GroupMetadata", 2, key, value);
}

Result<std::string> transaction_text(std::string_view key,
                                     const std::optional<std::string>& value) {
    constexpr std::array kStates = {"Empty",        "Ongoing",          "PrepareCommit",
                                    "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                    "Dead",         "PrepareEpochFence"};
    TRY(std::string text, record_text("TransactionLog", 0, key, value));
    for (size_t state = 0; state < kStates.size(); ++state) {
        // No string can contain this, because its quotes would be escaped.
        const std::string field = fmt::format(R"("transactionStatus":{},)", state);
        const size_t at = text.find(field);
        if (at != std::string::npos)
            text.replace(at, field.size(),
                         fmt::format(R"("transactionStatus":"{}",)", kStates[state]));
    }
    return text;
}

constexpr std::pair<std::string_view, Deserializer> kDeserializers[] = {
    {"BooleanDeserializer", boolean_text},
    // For these two, Java prints the identity of an object instead of its content.
    {"ByteArrayDeserializer", same_text},
    {"ByteBufferDeserializer", same_text},
    {"BytesDeserializer", bytes_text},
    {"DoubleDeserializer", float_text<double, uint64_t>},
    {"FloatDeserializer", float_text<float, uint32_t>},
    {"IntegerDeserializer", integer_text<int32_t>},
    {"LongDeserializer", integer_text<int64_t>},
    {"ShortDeserializer", integer_text<int16_t>},
    {"StringDeserializer", same_text},
    {"UUIDDeserializer", uuid_text},
    {"VoidDeserializer", void_text},
};

}  // namespace
}  // namespace java_formats

Deserializer find_deserializer(std::string_view name) {
    for (const auto& [known, deserializer] : java_formats::kDeserializers) {
        if (known == name) return deserializer;
    }
    return nullptr;
}

RecordFormatter find_record_formatter(std::string_view name) {
    if (name == "OffsetsMessageFormatter") return java_formats::offset_text;
    if (name == "GroupMetadataMessageFormatter") return java_formats::group_text;
    if (name == "TransactionLogMessageFormatter") return java_formats::transaction_text;
    return nullptr;
}

}  // namespace ottla::app
