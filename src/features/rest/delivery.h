// SPDX-License-Identifier: Apache-2.0
// Delivery: decides what is sent next of one HTTP request's batches, as an idempotent producer. It works in rounds, each of
// which has the first batch of every unfinished partition.
//
// Invariants: a batch is sent again with the same epoch and sequence, so it is stored once. Other records get that epoch
// and sequence only if the batch was certainly not stored. No record passes one that may still be stored.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "features/rest/embedded.h"
#include "protocol/produce.h"

namespace ottla::rest {

/// One request at a time uses it. Each partition checks the epoch on its own, so a partition whose sequence is unknown
/// begins again in a new epoch (KIP-360), which also fences its late batches.
struct Producer {
    struct Position {
        int16_t epoch = 0;
        int32_t sequence = 0;
    };

    /// Without one, a batch is only sent again if it was certainly not stored.
    ProducerId id = kNoProducer;
    int16_t next_epoch = 0;
    /// By topic id and partition.
    std::map<std::pair<Uuid, int32_t>, Position> positions{};
};

/// Whether the same request may succeed later.
bool is_transient(ErrorCode code);

class Delivery {
public:
    using Response = protocol::ProduceResponse::PartitionProduceResponse;
    struct Outcome {
        int32_t partition = 0;
        /// Negative unless it is stored.
        int64_t offset = -1;
        Error error{};
    };

    Delivery(Producer& producer, Uuid topic, EncodedBatches batches, size_t record_count);

    /// The batches to send, by partition. Empty at the end.
    std::map<int32_t, Buffer> next_round();
    /// Takes the response to a batch of this round. False if the batch has to be sent again.
    bool on_response(const Response& response);
    /// Fails all that is unfinished with the last error of its partition.
    void give_up();

    [[nodiscard]] bool is_done() const { return batches_.empty(); }
    /// In the order of the request.
    [[nodiscard]] const std::vector<Outcome>& outcomes() const { return outcomes_; }

private:
    /// Replaces the first batch with its records that may be good.
    void drop_rejected(const Response& response, const Error& error);
    void abandon(int32_t partition, const Error& error);

    Producer& producer_;
    const Uuid topic_;
    /// No partition is empty.
    EncodedBatches batches_;
    /// The partitions whose first batch has failed in a way that leaves open whether it is stored.
    std::map<int32_t, Error> in_doubt_;
    std::vector<Outcome> outcomes_;
};

}  // namespace ottla::rest
