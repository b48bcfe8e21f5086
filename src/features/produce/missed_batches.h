// SPDX-License-Identifier: Apache-2.0
// MissedBatches: the batches of idempotent producers that got a retriable error, and of which no log keeps a note
// (storage::ProducerState::refused). Mostly the broker lacked the partition, as it does just before a topic is created.
//
// A log accepts any sequence from a producer that it does not know. So once the partition is there, the next batch in
// flight would be stored first. The missed one could then never be stored, and librdkafka would report it as delivered.
//
// Invariants: an entry holds back only the batches that follow the missed one without a gap, in the same epoch. It ends
// kLifetime after the last miss, because the producer may have given up. There are at most `capacity` entries.
// pure
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string_view>
#include <variant>

#include "ottla/buffer.h"
#include "ottla/types.h"

namespace ottla::broker {

/// The place of a batch in its producer's sequence.
struct SequencedBatch {
    /// A topic's id, or the hash of its name if the broker did not know the id.
    using Topic = std::variant<Uuid, size_t>;
    struct Key {
        ProducerId producer;
        ProducerEpoch epoch;
        PartitionIndex partition;
        Topic topic;
        auto operator<=>(const Key&) const = default;
    };

    Key key;
    int32_t first_sequence = 0;
    int32_t next_sequence = 0;

    [[nodiscard]] static Topic named(std::string_view topic);
    /// The result has no value unless `records` begin with a batch that has a producer id and a sequence.
    [[nodiscard]] static std::optional<SequencedBatch> of(Topic topic,
                                                          PartitionIndex partition,
                                                          const std::optional<Buffer>& records);
};

class MissedBatches {
public:
    /// So many entries can arrive or expire in one step.
    static constexpr size_t kMaxCapacity = 100'000;
    /// This is longer than a request is in flight, and shorter than the clients' default delivery timeouts.
    static constexpr Duration kLifetime = std::chrono::seconds(60);

    /// The entries take up to an eighth of what the shard allows for the state of producers.
    explicit MissedBatches(size_t producer_state_bytes);

    /// Returns false if the oldest entry had to be dropped for it.
    [[nodiscard]] bool note(const SequencedBatch& batch, Instant now);
    /// True if `batch` was sent behind a missed one. From then on, the batch that follows it is held back too.
    [[nodiscard]] bool holds_back(const SequencedBatch& batch, Instant now);
    /// The log knows the producer's sequence now.
    void forget(const SequencedBatch::Key& key);
    [[nodiscard]] bool empty() const { return entries_.empty(); }
    [[nodiscard]] size_t capacity() const { return capacity_; }

private:
    struct Entry {
        /// It reaches from the missed batch to the last one that was held back.
        SequencedBatch range;
        Instant expires_at;
    };

    const size_t capacity_;
    std::list<Entry> by_age_;
    std::map<SequencedBatch::Key, std::list<Entry>::iterator> entries_;
};

}  // namespace ottla::broker
