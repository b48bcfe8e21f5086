// SPDX-License-Identifier: Apache-2.0
// TransactionStates: what became of the transactions of some fetched batches. A Fetch response tells that
// only below the last stable offset, so this asks the log.
#pragma once

#include <map>
#include <span>
#include <string_view>
#include <utility>

#include "records/batch.h"
#include "server/frontend.h"

namespace ottla::console {

class TransactionStates {
public:
    /// On any shard. `batches` are from this node's replica, and outlive the call.
    static Task<Result<TransactionStates>> load(server::Frontend& frontend,
                                                broker::PartitionKey key,
                                                std::span<const std::byte> batches);

    /// "open", "aborted" or "committed"; empty outside a transaction.
    [[nodiscard]] std::string_view of(const BatchView& batch) const;

private:
    Task<Status> read_log(const broker::PartitionTable& partitions,
                          broker::PartitionKey key,
                          Offset from,
                          Offset to);

    /// The first offset of each producer's open transaction, or kNoOffset.
    std::map<ProducerId, Offset> open_;
    /// The first offsets of aborted transactions, by producer and the offset of the marker.
    std::map<std::pair<ProducerId, Offset>, Offset> aborted_;
};

}  // namespace ottla::console
