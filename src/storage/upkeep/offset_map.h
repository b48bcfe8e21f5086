// SPDX-License-Identifier: Apache-2.0
// OffsetMap: the newest offset of each key that a cleaning has seen, in bounded memory.
//
// Keys are kept as 128-bit hashes, 20 bytes an entry whatever their length: SipHash under a secret
// drawn for each cleaning, so that two keys meet with a chance of 2^-128 and nobody can make them
// meet (with a fixed hash a producer could). 256 open-addressed tables, each of which grows by
// itself: memory follows the keys, and growing never takes long. Full at 90 % of `max_bytes`; a
// full map says so and changes nothing, the cleaning then raises the limit or ends where it is. Offsets
// are stored relative to the first, so the map is also full 2^32 offsets after that.
// pure
#pragma once

#include <array>
#include <cstdint>
#include <memory_resource>
#include <optional>
#include <span>
#include <vector>

#include "ottla/types.h"

namespace ottla::storage {

struct KeyHash {
    uint64_t high = 0;
    uint64_t low = 0;
    auto operator<=>(const KeyHash&) const = default;
};

/// SipHash-2-4 with 128 bits of output.
KeyHash siphash128(KeyHash secret, std::span<const std::byte> bytes);

class OffsetMap {
public:
    OffsetMap(size_t max_bytes,
              KeyHash secret,
              std::pmr::memory_resource& memory = *std::pmr::new_delete_resource());

    /// A limit with which so many keys fit, unless they spread very unevenly.
    static size_t bytes_for(uint64_t keys);
    void set_max_bytes(size_t bytes) { most_slots_ = bytes / kSlotBytes; }

    /// Offsets of one key rise. False: no room for another key.
    bool put(std::span<const std::byte> key, Offset offset) { return put(hash_of(key), offset); }
    [[nodiscard]] std::optional<Offset> find(std::span<const std::byte> key) const {
        return find(hash_of(key));
    }
    [[nodiscard]] KeyHash hash_of(std::span<const std::byte> key) const {
        return siphash128(secret_, key);
    }
    /// Starts to load the slot of that hash into the processor's cache.
    void prefetch(const KeyHash& hash) const;
    bool put(const KeyHash& hash, Offset offset);
    [[nodiscard]] std::optional<Offset> find(const KeyHash& hash) const;

    /// Frees about `bytes` of its memory. It must not be searched or filled afterwards.
    void discard(size_t bytes = SIZE_MAX);
    [[nodiscard]] bool is_discarded() const { return tables_.size() < kTables; }

    [[nodiscard]] size_t size() const { return size_; }
    [[nodiscard]] size_t memory_bytes() const { return slots_ * kSlotBytes; }

private:
    static constexpr size_t kTables = 256;
    static constexpr size_t kFirstSlots = 16;
    static constexpr uint32_t kEmpty = UINT32_MAX;
    /// A KeyHash that needs no padding.
    using Words = std::array<uint32_t, 4>;
    struct Slot {
        Words hash{};
        uint32_t offset = kEmpty;
    };
    static constexpr size_t kSlotBytes = sizeof(Slot);
    struct Table {
        std::pmr::vector<Slot> slots;
        size_t used = 0;
    };

    [[nodiscard]] size_t table_of(const KeyHash& hash) const;
    static size_t first_slot_of(const Table& table, const Words& hash);
    static size_t slot_of(const Table& table, const Words& hash);
    bool make_room(Table& table);
    void grow(Table& table, size_t slots);

    size_t most_slots_;
    KeyHash secret_;
    std::vector<Table> tables_;
    Offset base_{0};
    size_t slots_ = 0;
    size_t size_ = 0;
};

}  // namespace ottla::storage
