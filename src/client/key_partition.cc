// SPDX-License-Identifier: Apache-2.0
#include "client/key_partition.h"

namespace ottla::client {

int32_t partition_of_key(std::string_view key, int32_t partitions) {
    constexpr uint32_t kMultiplier = 0x5bd1e995;
    const auto byte = [key](size_t at) {
        return static_cast<uint32_t>(static_cast<uint8_t>(key[at]));
    };
    uint32_t hash = 0x9747b28cU ^ static_cast<uint32_t>(key.size());
    size_t at = 0;
    for (; at + 4 <= key.size(); at += 4) {
        uint32_t word = byte(at) | byte(at + 1) << 8U | byte(at + 2) << 16U | byte(at + 3) << 24U;
        word *= kMultiplier;
        word ^= word >> 24U;
        word *= kMultiplier;
        hash *= kMultiplier;
        hash ^= word;
    }
    const size_t rest = key.size() - at;
    if (rest == 3) hash ^= byte(at + 2) << 16U;
    if (rest >= 2) hash ^= byte(at + 1) << 8U;
    if (rest >= 1) {
        hash ^= byte(at);
        hash *= kMultiplier;
    }
    hash ^= hash >> 13U;
    hash *= kMultiplier;
    hash ^= hash >> 15U;
    return static_cast<int32_t>((hash & 0x7fffffffU) % static_cast<uint32_t>(partitions));
}

}  // namespace ottla::client
