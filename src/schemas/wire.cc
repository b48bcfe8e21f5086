// SPDX-License-Identifier: Apache-2.0
#include "schemas/wire.h"

#include "schemas/conversion.h"
#include "schemas/parsing.h"

namespace ottla::schemas {

std::string guid_text(std::string_view guid) {
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::string text;
    text.reserve(2 * guid.size() + 4);
    for (size_t i = 0; i < guid.size(); ++i) {
        if (i == 4 || i == 6 || i == 8 || i == 10) text += '-';
        text += kDigits[static_cast<uint8_t>(guid[i]) / 16];
        text += kDigits[static_cast<uint8_t>(guid[i]) % 16];
    }
    return text;
}

bool take_message_path(std::string_view& bytes, MessagePath& path) {
    path.clear();
    const int64_t count = take_zigzag(bytes).value_or(-1);
    if (count < 0 || count > int64_t{kMaxPayloadDepth}) return false;
    for (int64_t i = 0; i < count; ++i) {
        const int64_t index = take_zigzag(bytes).value_or(-1);
        if (index < 0 || index > INT32_MAX) return false;
        path.push_back(static_cast<int32_t>(index));
    }
    return true;
}

Result<std::string> decode_framed(const Schema& schema,
                                  const FramedPayload& framed,
                                  Unions unions,
                                  size_t* work) {
    std::optional<SchemaTag> tag = framed.tag();
    if (!tag) return invalid("the record does not begin with a schema id");
    MessagePath path;
    if (schema.format() == Format::protobuf && !tag->rest.empty() &&
        !take_message_path(tag->rest, path)) {
        return invalid("the message indexes after the schema id are malformed");
    }
    return schema.to_json(framed.header ? framed.bytes : tag->rest, path, unions, work);
}

Result<std::string> encode_framed(const Schema& schema,
                                  int32_t id,
                                  std::string_view json,
                                  std::span<const int32_t> path,
                                  Unions unions,
                                  size_t* work) {
    TRY(const std::string payload, schema.from_json(json, path, unions, work));
    std::string framed(1, '\0');
    for (const int shift : {24, 16, 8, 0}) framed += static_cast<char>(id >> shift);
    if (schema.format() == Format::protobuf) {
        if (path.size() == 1 && path[0] == 0) path = {};
        append_zigzag(framed, std::ssize(path));
        for (const int32_t index : path) append_zigzag(framed, index);
    }
    return framed + payload;
}

}  // namespace ottla::schemas
