// SPDX-License-Identifier: Apache-2.0
// How a record names its schema, in the framing of Confluent's serializers.
//
//   by id     0x00 | id, 4 bytes big-endian | message path (Protobuf only)
//   by guid   0x01 | guid, 16 bytes         | message path (Protobuf only)
//
// The tag precedes the payload, or is the value of a header while the payload is bare. A message
// path is a count and that many indexes, all zigzag varints. The path [0] is one zero byte. pure
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "ottla/result.h"
#include "schemas/schema.h"

namespace ottla::schemas {

inline constexpr std::string_view kKeySchemaHeader = "__key_schema_id";
inline constexpr std::string_view kValueSchemaHeader = "__value_schema_id";

struct SchemaTag {
    /// Only meaningful if `guid` is empty.
    int32_t id = 0;
    /// 16 bytes, or empty.
    std::string_view guid;
    /// What follows the id or the guid.
    std::string_view rest;
};

/// Reads the front of a key, a value or a schema header. It does not allocate.
inline std::optional<SchemaTag> read_schema_tag(std::string_view bytes) {
    if (bytes.size() >= 5 && bytes[0] == 0) {
        uint32_t id = 0;
        for (size_t i = 1; i < 5; ++i) id = id << 8U | static_cast<uint8_t>(bytes[i]);
        return SchemaTag{static_cast<int32_t>(id), {}, bytes.substr(5)};
    }
    if (bytes.size() >= 17 && bytes[0] == 1) {
        return SchemaTag{0, bytes.substr(1, 16), bytes.substr(17)};
    }
    return std::nullopt;
}

/// The 16 bytes of a guid as the registry prints them: 8-4-4-4-12 hexadecimal digits.
std::string guid_text(std::string_view guid);

/// Moves a message path from the front of `bytes` into `path`. False if it is malformed.
[[nodiscard]] bool take_message_path(std::string_view& bytes, MessagePath& path);

/// A key or a value, with its schema header if the record has one.
struct FramedPayload {
    std::string_view bytes;
    std::optional<std::string_view> header;

    [[nodiscard]] std::optional<SchemaTag> tag() const {
        return read_schema_tag(header.value_or(bytes));
    }
};

/// Converts a key or a value to JSON. `schema` is the one that its tag names.
Result<std::string> decode_framed(const Schema& schema,
                                  const FramedPayload& framed,
                                  Unions unions,
                                  size_t* work = nullptr);
/// Converts JSON to a key or a value that begins with `id`.
Result<std::string> encode_framed(const Schema& schema,
                                  int32_t id,
                                  std::string_view json,
                                  std::span<const int32_t> path = {},
                                  Unions unions = Unions::wrapped,
                                  size_t* work = nullptr);

}  // namespace ottla::schemas
