// SPDX-License-Identifier: Apache-2.0
// Delivery: decides what is sent next of one HTTP request's batches, and keeps the outcome of each record. It works in
// rounds, each of which has the first batch of every unfinished partition.
//
// Invariants: no record passes one that may still be stored. If the Sequencer has no id, a batch is sent again only if it
// was certainly not stored.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "client/sequencer.h"
#include "features/rest/embedded.h"
#include "protocol/produce.h"

namespace ottla::rest {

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

    Delivery(client::Sequencer& sequencer, Uuid topic, EncodedBatches batches, size_t record_count);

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

    client::Sequencer& sequencer_;
    /// The topic's id, because a topic that is created again under its name has new sequences.
    const std::string topic_;
    /// No partition is empty.
    EncodedBatches batches_;
    /// Of the partitions whose first batch is to be sent again.
    std::map<int32_t, Error> last_errors_;
    std::vector<Outcome> outcomes_;
};

}  // namespace ottla::rest
