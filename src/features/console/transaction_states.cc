// SPDX-License-Identifier: Apache-2.0
#include "features/console/transaction_states.h"

#include "replication/partition.h"
#include "shard/partition_table.h"
#include "storage/segment/producer_state.h"

namespace ottla::console {

Task<Result<TransactionStates>> TransactionStates::load(server::Frontend& frontend,
                                                        broker::PartitionKey key,
                                                        std::span<const std::byte> batches) {
    TransactionStates states;
    Offset from = kNoOffset;
    Offset to = kNoOffset;
    for (BatchCursor cursor(batches); cursor.next() == BatchStep::batch;) {
        const BatchView batch = cursor.batch();
        if (!batch.is_transactional()) continue;
        if (from == kNoOffset) from = batch.base_offset();
        to = batch.offset_end();
        states.open_[batch.producer_id()] = kNoOffset;
    }
    if (from == kNoOffset) co_return states;
    const auto work = [&](server::Frontend& there) {
        return states.read_log(there.services().partitions, key, from, to);
    };
    CO_TRY_STATUS(co_await frontend.on(frontend.router().owner_of(key), work));
    co_return states;
}

/// The open transactions come first, so that one which is aborted meanwhile never counts as committed.
Task<Status> TransactionStates::read_log(const broker::PartitionTable& partitions,
                                         broker::PartitionKey key,
                                         Offset from,
                                         Offset to) {
    replication::Partition* const partition = partitions.find(key);
    if (partition == nullptr) co_return std::unexpected(partitions.why_missing(key));
    storage::Log& log = partition->log();
    for (auto& [id, first] : open_) {
        if (const auto producer = log.producers().find(id))
            first = producer->transaction_start.value_or(kNoOffset);
    }
    from = std::max(from, log.log_start());
    replication::RemoteTier* const remote = partition->remote_tier();
    auto listing = remote != nullptr && from < log.local_log_start()
                       ? remote->aborted_transactions(*partition, from, to)
                       : log.aborted_transactions(from, to);
    CO_TRY(const auto aborted, co_await std::move(listing));
    for (const storage::AbortedTransaction& one : aborted)
        aborted_[{one.producer, one.last}] = one.first;
    co_return Status();
}

std::string_view TransactionStates::of(const BatchView& batch) const {
    if (!batch.is_transactional()) return "";
    const ProducerId producer = batch.producer_id();
    const auto next = aborted_.lower_bound({producer, batch.last_offset()});
    if (next != aborted_.end() && next->first.first == producer &&
        next->second <= batch.last_offset())
        return "aborted";
    const auto open = open_.find(producer);
    CHECK(open != open_.end(), "the batch is one of those that were loaded");
    return open->second != kNoOffset && open->second <= batch.last_offset() ? "open" : "committed";
}

}  // namespace ottla::console
