// SPDX-License-Identifier: Apache-2.0
// Which shard owns a partition: a fixed mix of topic id and partition, so that every shard and
// every restart agrees while the number of shards stays the same. Journals are replayed whatever
// the count was (DESIGN 7.2), so changing it only moves owners. pure
#pragma once

#include <array>
#include <bit>
#include <cstring>

#include "ottla/types.h"

namespace ottla::broker {

/// A partition by identity: a topic that was deleted and made again is another one.
struct PartitionKey {
    Uuid topic_id;
    PartitionIndex index;
    auto operator<=>(const PartitionKey&) const = default;
};

/// The finalizer of splitmix64: every input bit reaches every output bit.
constexpr uint64_t mix(uint64_t value) {
    value ^= value >> 30U;
    value *= 0xbf58476d1ce4e5b9U;
    value ^= value >> 27U;
    value *= 0x94d049bb133111ebU;
    return value ^ (value >> 31U);
}

/// Neighbouring partitions get neighbouring numbers, so a topic spreads evenly over the shards.
constexpr uint64_t placement_hash(const PartitionKey& key) {
    static_assert(std::endian::native == std::endian::little);
    const auto [high, low] = std::bit_cast<std::array<uint64_t, 2>>(key.topic_id.bytes);
    const uint64_t topic = mix(std::byteswap(high) ^ mix(std::byteswap(low)));
    return topic + static_cast<uint64_t>(key.index.value());
}

constexpr ShardIndex owner_of(const PartitionKey& key, uint32_t shard_count) {
    return ShardIndex{static_cast<uint32_t>(placement_hash(key) % shard_count)};
}

}  // namespace ottla::broker
