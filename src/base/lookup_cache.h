// SPDX-License-Identifier: Apache-2.0
// LookupCache: remembers lookups in an ordered map that is searched for every batch. A hit reads a few adjacent slots,
// where the map reads a node for each level. Keys of a full bucket replace each other.
//
// Invariant: the owner calls `erase` before a value goes.
// pure
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace ottla {

template <class Key, class Value>
class LookupCache {
public:
    /// The values of `map` are pointers, plain or owning. Null if it does not have `key`.
    template <class Map>
    Value* find(const Map& map, const Key& key, uint64_t hash) {
        if (map.empty()) return nullptr;
        if (const size_t wanted = map.size() / 2 + 2; buckets_.size() < wanted) {
            buckets_.assign(std::bit_ceil(wanted), Bucket());
        }
        Bucket& bucket = bucket_of(hash);
        for (const Slot& slot : bucket) {
            if (slot.value != nullptr && slot.key == key) return slot.value;
        }
        const auto found = map.find(key);
        if (found == map.end()) return nullptr;
        std::shift_right(bucket.begin(), bucket.end(), 1);
        bucket.front() = {key, std::to_address(found->second)};
        return bucket.front().value;
    }

    void erase(uint64_t hash) {
        if (!buckets_.empty()) bucket_of(hash) = {};
    }

private:
    struct Slot {
        Key key{};
        Value* value = nullptr;
    };
    using Bucket = std::array<Slot, 6>;

    Bucket& bucket_of(uint64_t hash) {
        // Fibonacci hashing spreads consecutive numbers, and every n-th of them, evenly.
        constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15U;
        return buckets_[hash * kGoldenRatio >> (64 - std::countr_zero(buckets_.size()))];
    }

    std::vector<Bucket> buckets_;
};

}  // namespace ottla
