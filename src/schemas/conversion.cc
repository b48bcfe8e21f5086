// SPDX-License-Identifier: Apache-2.0
#include "schemas/conversion.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "base/printable.h"
#include "base/varint.h"
#include "schemas/json_text.h"

namespace ottla::schemas {

Conversion::Conversion(size_t input_size)
    : max_output_(std::min(size_t{64} << 20, (size_t{256} << 10) + 256 * input_size)) {}

Status Conversion::charge(size_t bytes, size_t output) {
    constexpr size_t kWorkPerValue = 16;
    work_ += kWorkPerValue + bytes;
    if (field_.size() > kMaxPayloadDepth) {
        return fail(ErrorCode::message_too_large,
                    fmt::format("the record is nested more than {} levels deep", kMaxPayloadDepth));
    }
    if (output <= max_output_ && work_ <= 8 * max_output_) return {};
    return fail(ErrorCode::message_too_large,
                fmt::format("converting the record takes too many steps or more than {} bytes",
                            max_output_));
}

std::unexpected<Error> Conversion::error(std::string_view problem) {
    std::string text = field_.size() == 0 ? std::string(problem)
                                          : fmt::format("field {}: {}", field_.as_field(), problem);
    work_ += text.size() + 32 * field_.size();
    return fail(ErrorCode::malformed, std::move(text));
}

std::unexpected<Error> Conversion::mismatch(std::string_view expected, const Json& found) {
    return error(fmt::format("expected {}, found {}", expected, describe_json(found)));
}

std::optional<uint64_t> take_varint(std::string_view& bytes) {
    const auto* const begin = reinterpret_cast<const std::byte*>(bytes.data());
    uint64_t value = 0;
    const std::byte* const end = read_unsigned_varlong(begin, begin + bytes.size(), value);
    if (end == nullptr) return std::nullopt;
    bytes.remove_prefix(static_cast<size_t>(end - begin));
    return value;
}

std::optional<int64_t> take_zigzag(std::string_view& bytes) {
    const std::optional<uint64_t> value = take_varint(bytes);
    return value ? std::optional(unzigzag(*value)) : std::nullopt;
}

std::optional<uint64_t> take_little_endian(std::string_view& bytes, size_t size) {
    if (bytes.size() < size) return std::nullopt;
    uint64_t value = 0;
    for (size_t i = 0; i < size; ++i) value |= uint64_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
    bytes.remove_prefix(size);
    return value;
}

void append_varint(std::string& out, uint64_t value) {
    const size_t start = out.size();
    out.resize(start + unsigned_varlong_size(value));
    write_unsigned_varlong(reinterpret_cast<std::byte*>(&out[start]), value);
}

void append_zigzag(std::string& out, int64_t value) { append_varint(out, zigzag(value)); }

void append_little_endian(std::string& out, uint64_t value, size_t size) {
    for (size_t i = 0; i < size; ++i) out += static_cast<char>(value >> (8 * i));
}

std::string floating_json(uint64_t bits, size_t size) {
    if (size == sizeof(double)) return java_number(std::bit_cast<double>(bits));
    return java_number(std::bit_cast<float>(static_cast<uint32_t>(bits)));
}

std::optional<uint64_t> floating_bits(const Json& value, size_t size) {
    const std::optional<double> number = parse_double(value.value());
    if (!number) return std::nullopt;
    if (size == sizeof(double)) return std::bit_cast<uint64_t>(*number);
    const auto narrow = static_cast<float>(*number);
    if (std::isinf(narrow) && !std::isinf(*number)) return std::nullopt;
    return std::bit_cast<uint32_t>(narrow);
}

}  // namespace ottla::schemas
