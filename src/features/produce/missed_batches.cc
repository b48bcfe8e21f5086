// SPDX-License-Identifier: Apache-2.0
#include "features/produce/missed_batches.h"

#include <algorithm>
#include <functional>

#include "ottla/check.h"
#include "records/batch.h"

namespace ottla::broker {
namespace {

/// An entry has a node in the list and one in the map.
constexpr size_t kEntryBytes = 192;

/// Sequences wrap from 2^31-1 to 0.
uint32_t sequences_between(int32_t from, int32_t to) {
    return (static_cast<uint32_t>(to) - static_cast<uint32_t>(from)) & uint32_t{INT32_MAX};
}

}  // namespace

SequencedBatch::Topic SequencedBatch::named(std::string_view topic) {
    return std::hash<std::string_view>()(topic);
}

std::optional<SequencedBatch> SequencedBatch::of(Topic topic,
                                                 PartitionIndex partition,
                                                 const std::optional<Buffer>& records) {
    if (!records) return std::nullopt;
    const Result<BatchView> batch = parse_batch(records->span());
    if (!batch || !batch->has_producer()) return std::nullopt;
    if (batch->base_sequence() < 0 || batch->last_offset_delta() < 0) return std::nullopt;
    return SequencedBatch{{batch->producer_id(), batch->producer_epoch(), partition, topic},
                          batch->base_sequence(),
                          sequence_after(batch->last_sequence(), 1)};
}

MissedBatches::MissedBatches(size_t producer_state_bytes)
    : capacity_(std::clamp(producer_state_bytes / 8 / kEntryBytes, 1UZ, kMaxCapacity)) {}

bool MissedBatches::note(const SequencedBatch& batch, Instant now) {
    const SequencedBatch range = holds_back(batch, now) ? entries_.at(batch.key)->range : batch;
    forget(batch.key);
    const bool is_full = entries_.size() == capacity_;
    if (is_full) forget(by_age_.front().range.key);
    entries_.emplace(batch.key, by_age_.insert(by_age_.end(), {range, now + kLifetime}));
    CHECK(entries_.size() == by_age_.size(), "each key has one entry");
    return !is_full;
}

bool MissedBatches::holds_back(const SequencedBatch& batch, Instant now) {
    while (!empty() && by_age_.front().expires_at <= now) forget(by_age_.front().range.key);
    const auto found = entries_.find(batch.key);
    if (found == entries_.end()) return false;
    SequencedBatch& range = found->second->range;
    const uint32_t behind = sequences_between(range.first_sequence, batch.first_sequence);
    const uint32_t length = sequences_between(range.first_sequence, range.next_sequence);
    if (behind == 0 || behind > length) return false;
    if (sequences_between(range.first_sequence, batch.next_sequence) > length)
        range.next_sequence = batch.next_sequence;
    return true;
}

void MissedBatches::forget(const SequencedBatch::Key& key) {
    if (const auto entry = entries_.extract(key)) by_age_.erase(entry.mapped());
}

}  // namespace ottla::broker
