// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/offset_map.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "base/prefetch.h"
#include "ottla/check.h"

namespace ottla::storage {
namespace {

struct SipState {
    uint64_t v0, v1, v2, v3;

    void round() {
        v0 += v1;
        v1 = std::rotl(v1, 13) ^ v0;
        v0 = std::rotl(v0, 32);
        v2 += v3;
        v3 = std::rotl(v3, 16) ^ v2;
        v0 += v3;
        v3 = std::rotl(v3, 21) ^ v0;
        v2 += v1;
        v1 = std::rotl(v1, 17) ^ v2;
        v2 = std::rotl(v2, 32);
    }
    void take(uint64_t word) {
        v3 ^= word;
        round();
        round();
        v0 ^= word;
    }
    uint64_t finish() {
        for (int i = 0; i < 4; ++i) round();
        return v0 ^ v1 ^ v2 ^ v3;
    }
};

uint64_t load_little(const std::byte* at, size_t bytes) {
    uint64_t word = 0;
    for (size_t i = bytes; i-- > 0;) word = word << 8U | std::to_integer<uint64_t>(at[i]);
    return word;
}

}  // namespace

KeyHash siphash128(KeyHash secret, std::span<const std::byte> bytes) {
    SipState state{0x736f6d6570736575ULL ^ secret.low, 0x646f72616e646f6dULL ^ secret.high ^ 0xee,
                   0x6c7967656e657261ULL ^ secret.low, 0x7465646279746573ULL ^ secret.high};
    const size_t words = bytes.size() / 8;
    for (size_t i = 0; i < words; ++i) state.take(load_little(bytes.data() + i * 8, 8));
    const uint64_t rest = load_little(bytes.data() + words * 8, bytes.size() % 8);
    state.take(rest | static_cast<uint64_t>(bytes.size()) << 56U);
    KeyHash hash;
    state.v2 ^= 0xee;
    hash.low = state.finish();
    state.v1 ^= 0xdd;
    hash.high = state.finish();
    return hash;
}

OffsetMap::OffsetMap(size_t max_bytes, KeyHash secret, std::pmr::memory_resource& memory)
    : most_slots_(max_bytes / kSlotBytes), secret_(secret) {
    tables_.reserve(kTables);
    while (tables_.size() < kTables) tables_.push_back({std::pmr::vector<Slot>(&memory), 0});
}

size_t OffsetMap::bytes_for(uint64_t keys) {
    return (std::min<uint64_t>(keys, kEmpty) * 4 / 3 + kTables * 2 * kFirstSlots) * kSlotBytes;
}

size_t OffsetMap::table_of(const KeyHash& hash) const {
    CHECK(!is_discarded(), "a discarded map is not used");
    return hash.high >> 56U;
}

size_t OffsetMap::first_slot_of(const Table& table, const Words& hash) {
    return uint64_t{hash.back()} * table.slots.size() >> 32U;
}

/// Where the hash is, or the free slot where it would go. The table is not full.
size_t OffsetMap::slot_of(const Table& table, const Words& hash) {
    size_t at = first_slot_of(table, hash);
    while (table.slots[at].offset != kEmpty && table.slots[at].hash != hash) {
        if (++at == table.slots.size()) at = 0;
    }
    return at;
}

void OffsetMap::prefetch(const KeyHash& hash) const {
    const Table& table = tables_[table_of(hash)];
    const size_t first = first_slot_of(table, std::bit_cast<Words>(hash));
    prefetch_bytes(table.slots.data() + first,
                   std::min(table.slots.size() - first, 6UZ) * kSlotBytes);
}

bool OffsetMap::put(const KeyHash& hash, Offset offset) {
    CHECK(offset >= Offset{0}, "offsets are not negative");
    if (size_ == 0) base_ = offset;
    if (offset < base_ || offset - base_ >= int64_t{kEmpty}) return false;
    const Slot entry{std::bit_cast<Words>(hash), static_cast<uint32_t>(offset - base_)};
    Table& table = tables_[table_of(hash)];
    const size_t slots = table.slots.size();
    size_t at = slots == 0 ? 0 : slot_of(table, entry.hash);
    if (slots == 0 || table.slots[at].offset == kEmpty) {
        if (!make_room(table)) return false;
        if (table.slots.size() != slots) at = slot_of(table, entry.hash);
        ++table.used;
        ++size_;
    }
    table.slots[at] = entry;
    return true;
}

std::optional<Offset> OffsetMap::find(const KeyHash& hash) const {
    const Table& table = tables_[table_of(hash)];
    if (table.slots.empty()) return std::nullopt;
    const Slot& slot = table.slots[slot_of(table, std::bit_cast<Words>(hash))];
    if (slot.offset == kEmpty) return std::nullopt;
    return base_ + int64_t{slot.offset};
}

void OffsetMap::discard(size_t bytes) {
    const size_t before = memory_bytes();
    while (!tables_.empty() && before - memory_bytes() < bytes) {
        slots_ -= tables_.back().slots.size();
        tables_.pop_back();
    }
}

bool OffsetMap::make_room(Table& table) {
    const size_t slots = table.slots.size();
    if ((table.used + 1) * 4 <= slots * 3) return true;
    // The first full table ends the map, so all get the same share. A small last step is not worth a copy.
    const size_t share = most_slots_ / kTables;
    const size_t wanted = std::max(slots * 3 > share ? share : slots * 2, kFirstSlots);
    if (wanted > slots && slots_ + wanted - slots <= most_slots_) grow(table, wanted);
    return (table.used + 1) * 10 <= table.slots.size() * 9;
}

void OffsetMap::grow(Table& table, size_t slots) {
    slots_ += slots - table.slots.size();
    std::pmr::vector<Slot> old(slots, table.slots.get_allocator());
    old.swap(table.slots);
    for (const Slot& slot : old) {
        if (slot.offset != kEmpty) table.slots[slot_of(table, slot.hash)] = slot;
    }
}

}  // namespace ottla::storage
