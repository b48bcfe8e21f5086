// SPDX-License-Identifier: Apache-2.0
// LookupCache: remembers lookups in an ordered map that is searched for every batch. A hit reads one slot, where the
// map reads a node for each level. Keys that share a slot replace each other, so the worst case is the map's.
//
// Invariant: the owner calls `erase` before a value goes.
// pure
#pragma once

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
        if (slots_.size() < 2 * map.size()) slots_.assign(std::bit_ceil(2 * map.size()), Slot());
        Slot& slot = slot_of(hash);
        if (slot.value != nullptr && slot.key == key) return slot.value;
        const auto found = map.find(key);
        if (found == map.end()) return nullptr;
        slot = {key, std::to_address(found->second)};
        return slot.value;
    }

    void erase(uint64_t hash) {
        if (!slots_.empty()) slot_of(hash).value = nullptr;
    }

private:
    struct Slot {
        Key key{};
        Value* value = nullptr;
    };

    Slot& slot_of(uint64_t hash) {
        // Fibonacci hashing spreads consecutive numbers, and every n-th of them, evenly.
        constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15U;
        return slots_[hash * kGoldenRatio >> (64 - std::countr_zero(slots_.size()))];
    }

    std::vector<Slot> slots_;
};

}  // namespace ottla
