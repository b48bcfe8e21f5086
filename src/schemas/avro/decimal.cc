// SPDX-License-Identifier: Apache-2.0
#include "schemas/avro/decimal.h"

#include <algorithm>
#include <cstdint>

#include "schemas/json_text.h"

namespace ottla::schemas::avro {

namespace {

bool has_sign_bit(char byte) { return static_cast<uint8_t>(byte) >= 0x80; }

/// Sets a big-endian integer to `bytes * factor + carry`.
void multiply_add(std::string& bytes, unsigned factor, unsigned carry) {
    for (size_t i = bytes.size(); i-- > 0; carry >>= 8U) {
        carry += static_cast<uint8_t>(bytes[i]) * factor;
        bytes[i] = static_cast<char>(carry);
    }
}

void negate(std::string& bytes) {
    for (char& byte : bytes) byte = static_cast<char>(~byte);
    multiply_add(bytes, 1, 1);
}

}  // namespace

std::optional<std::string> decimal_to_number(const Type& type, std::string_view bytes) {
    if (bytes.empty() || bytes.size() > std::max(type.size, type.precision / 2 + 16))
        return std::nullopt;
    std::string magnitude(bytes);
    if (has_sign_bit(bytes[0])) negate(magnitude);
    std::string text;
    while (text.size() <= type.scale || magnitude.find_first_not_of('\0') != std::string::npos) {
        unsigned remainder = 0;
        for (char& byte : magnitude) {
            remainder = remainder << 8U | static_cast<uint8_t>(byte);
            byte = static_cast<char>(remainder / 10);
            remainder %= 10;
        }
        text += static_cast<char>('0' + remainder);
    }
    if (type.scale > 0) text.insert(type.scale, ".");
    if (has_sign_bit(bytes[0])) text += '-';
    std::ranges::reverse(text);
    return text;
}

std::optional<std::string> number_to_decimal(const Type& type, std::string_view number) {
    const DecimalNumber parsed(number);
    const std::optional<std::string> digits =
        parsed.scaled(static_cast<int64_t>(type.scale), type.precision);
    if (!digits) return std::nullopt;
    std::string bytes(type.kind == Kind::fixed ? type.size : digits->size() / 2 + 1, '\0');
    for (const char digit : *digits) multiply_add(bytes, 10, static_cast<unsigned>(digit - '0'));
    if (parsed.is_negative) negate(bytes);
    while (type.kind == Kind::bytes && bytes.size() > 1 &&
           bytes[0] == (has_sign_bit(bytes[1]) ? '\xff' : '\0'))
        bytes.erase(0, 1);
    return bytes;
}

}  // namespace ottla::schemas::avro
