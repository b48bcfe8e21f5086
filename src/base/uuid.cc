// SPDX-License-Identifier: Apache-2.0
#include "base/uuid.h"

#include <cstring>

#include "base/base64.h"

namespace ottla {

std::string to_string(const Uuid& uuid) {
    return to_url_base64({reinterpret_cast<const char*>(uuid.bytes.data()), uuid.bytes.size()});
}

std::optional<Uuid> parse_uuid(std::string_view text) {
    constexpr size_t kTextSize = 22;
    while (text.size() > kTextSize && text.ends_with('=')) text.remove_suffix(1);
    if (text.size() != kTextSize) return std::nullopt;
    const std::optional<std::string> bytes = from_url_base64(text);
    if (!bytes) return std::nullopt;
    Uuid uuid;
    std::memcpy(uuid.bytes.data(), bytes->data(), uuid.bytes.size());
    return uuid;
}

Uuid make_uuid(uint64_t high, uint64_t low) {
    high = (high & ~0xF000ULL) | 0x4000ULL;        // version 4
    low = (low & ~(3ULL << 62U)) | (2ULL << 62U);  // variant 10
    if (high >> 58U == 62) high ^= 1ULL << 63U;    // 62 is '-' in the alphabet
    Uuid uuid;
    for (unsigned i = 0; i < 8; ++i) {
        uuid.bytes[i] = static_cast<uint8_t>(high >> (56 - 8 * i));
        uuid.bytes[i + 8] = static_cast<uint8_t>(low >> (56 - 8 * i));
    }
    return uuid;
}

}  // namespace ottla
