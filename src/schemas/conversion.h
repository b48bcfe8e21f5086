// SPDX-License-Identifier: Apache-2.0
// What the converters between payloads and JSON share: the current field for errors, the bounds on
// depth and work, and the encodings of numbers. pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/json.h"
#include "ottla/result.h"
#include "schemas/path.h"

namespace ottla::schemas {

inline constexpr size_t kMaxPayloadDepth = 100;

class Conversion {
public:
    /// The work and the output are limited to a multiple of `input_size`, because a few bytes can
    /// claim millions of empty items, and unions multiply the ways to read a value.
    explicit Conversion(size_t input_size);

    Path& field() { return field_; }
    [[nodiscard]] size_t work() const { return work_; }
    /// Called for each value. `bytes` is the work that it causes, and `output` the size so far.
    Status charge(size_t bytes, size_t output = 0);

    /// `problem` follows the name of the current field.
    std::unexpected<Error> error(std::string_view problem);
    std::unexpected<Error> mismatch(std::string_view expected, const Json& found);

private:
    Path field_;
    size_t max_output_;
    size_t work_ = 0;
};

/// Whether the conversion reached a bound, so that no other branch of a union should be tried.
inline bool is_past_limit(const Status& status) {
    return !status && status.error().code == ErrorCode::message_too_large;
}

std::optional<uint64_t> take_varint(std::string_view& bytes);
std::optional<int64_t> take_zigzag(std::string_view& bytes);
std::optional<uint64_t> take_little_endian(std::string_view& bytes, size_t size);
void append_varint(std::string& out, uint64_t value);
void append_zigzag(std::string& out, int64_t value);
void append_little_endian(std::string& out, uint64_t value, size_t size);

/// The IEEE 754 number of `size` bytes as JSON. NaN and the infinities become strings.
std::string floating_json(uint64_t bits, size_t size);
/// The reverse, from a number or a string. Nothing if it is out of range.
std::optional<uint64_t> floating_bits(const Json& value, size_t size);

}  // namespace ottla::schemas
