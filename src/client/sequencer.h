// SPDX-License-Identifier: Apache-2.0
// Sequencer: the state of an idempotent producer, whatever carries its batches. A partition has one batch in flight at a
// time. Each partition checks the epoch on its own, so one whose sequence is unknown begins again in a new epoch
// (KIP-360), which also fences its late batches.
//
// Invariant: a batch keeps its stamp over its retries, so it is stored once. Other records get that stamp only if the
// batch was certainly not stored.
// pure
#pragma once

#include <cstdint>
#include <map>

#include "client/retry.h"
#include "records/batch.h"

namespace ottla::client {

/// The log has lost the producer's last batches, as after an unclean election.
inline bool is_sequence_lost(ErrorCode code) {
    return code == ErrorCode::out_of_order_sequence_number ||
           code == ErrorCode::unknown_producer_id;
}

class Sequencer {
public:
    struct Stamp {
        ProducerId id = kNoProducer;
        ProducerEpoch epoch = kNoProducerEpoch;
        int32_t sequence = kNoSequence;
    };

    /// Without an id, batches are not idempotent.
    Sequencer() = default;
    Sequencer(ProducerId id, ProducerEpoch epoch) : id_(id), epoch_(epoch) {}

    /// For the next batch of a partition, or its retry.
    Stamp stamp(const TopicPartition& partition) {
        if (id_ == kNoProducer) return {};
        CHECK(epochs_left() > 0, "a producer without epochs gets a new id");
        return positions_.try_emplace(partition, Position{{id_, epoch_, 0}}).first->second.next;
    }

    /// Takes the result of one attempt to send a batch.
    void on_result(const TopicPartition& partition, ErrorCode code, int32_t record_count) {
        const auto found = positions_.find(partition);
        if (found == positions_.end()) return;
        Position& position = found->second;
        if (code == ErrorCode::none) {
            position.next.sequence = sequence_after(position.next.sequence, record_count);
            position.is_in_doubt = false;
        } else if (is_sequence_lost(code) || (is_record_error(code) && position.is_in_doubt)) {
            restart(partition);
        } else if (!is_record_error(code)) {
            position.is_in_doubt = true;
        }
    }

    /// The caller gives up a batch that may be stored.
    void restart(const TopicPartition& partition) {
        const auto old = positions_.extract(partition);
        if (old && old.mapped().next.epoch == epoch_ && epochs_left() > 0)
            epoch_ = ProducerEpoch{static_cast<int16_t>(epoch_.value() + 1)};
    }

    /// Bounds the memory of a producer that has no batch in flight.
    void trim(size_t max_partitions) {
        if (positions_.size() <= max_partitions) return;
        while (!positions_.empty()) restart(TopicPartition(positions_.begin()->first));
    }

    [[nodiscard]] ProducerId id() const { return id_; }
    [[nodiscard]] ProducerEpoch epoch() const { return epoch_; }
    [[nodiscard]] int32_t epochs_left() const { return INT16_MAX - epoch_.value(); }

private:
    struct Position {
        Stamp next;
        /// An attempt with this stamp has failed in a way that leaves open whether it is stored.
        bool is_in_doubt = false;
    };

    ProducerId id_ = kNoProducer;
    /// In which a partition begins. No partition has used it and been restarted.
    ProducerEpoch epoch_ = kNoProducerEpoch;
    std::map<TopicPartition, Position> positions_;
};

}  // namespace ottla::client
