// SPDX-License-Identifier: Apache-2.0
// Produce: the feature that appends producers' batches. The handler runs on the shard of the connection
// and sends each owning shard its partitions in one call, `append`.
//
// Invariant: the appends of one connection to a partition keep their order (append_queue.h), and no batch of an idempotent
// producer overtakes one that has to be retried (missed_batches.h).
#pragma once

#include <expected>
#include <optional>
#include <vector>

#include "contracts/replica_status.h"
#include "contracts/schema_validation.h"
#include "contracts/transaction_entry.h"
#include "features/produce/acknowledgements.h"
#include "features/produce/append_queue.h"
#include "features/produce/follower_pacing.h"
#include "features/produce/missed_batches.h"
#include "ottla/metrics.h"
#include "shard/feature.h"

namespace ottla::server {
class Frontend;
}  // namespace ottla::server

namespace ottla::broker {

struct AppendItem {
    PartitionKey key;
    std::optional<Buffer> records;
    /// Made at the first attempt to append, if the topic needs one.
    std::shared_ptr<SchemaCheck> check{};
    /// The leader epoch in which the batch was refused because batches are missing before it.
    std::optional<LeaderEpoch> gap_epoch{};
};

struct AppendOptions {
    int16_t acks = -1;
    bool zstd_allowed = true;
    Duration timeout{};
    TransactionTermsPtr transaction;
    ClientKey client{};
};

using AppendOutcome = std::expected<replication::Appended, replication::AppendRefusal>;

class Produce final : public Feature {
public:
    Produce(const Services& services,
            server::Frontend& frontend,
            ReplicaStatus& replicas,
            TransactionAdmission& transactions,
            SchemaValidator& schemas,
            replication::HandoverHolds& handovers);

    /// On the shard that owns the items: appends them in order, then waits for what `acks` demands. The
    /// outcomes are in the order of the items.
    Task<std::vector<AppendOutcome>> append(std::vector<AppendItem> items, AppendOptions options);
    /// `append` for producers that do not wait for replication themselves (follower_pacing.h).
    Task<std::vector<AppendOutcome>> append_paced(std::vector<AppendItem> items,
                                                  AppendOptions options);
    /// acks=0. Consumers see records only once they are durable, so the request lasts until then: what
    /// follows it on the connection must see them. `has_failed` is this shard's Session::has_failed_on.
    Task<std::vector<AppendOutcome>> append_without_acks(std::vector<AppendItem> items,
                                                         AppendOptions options,
                                                         uint8_t& has_failed);
    /// The batch has got a retriable error, so those that were sent behind it have to wait for its retry.
    void note_missed(const SequencedBatch& batch);

private:
    /// A batch that is the first of its transaction on a partition, or behind such a one of its producer.
    struct EnteringItem {
        AppendItem& item;
        AppendOutcome& outcome;
    };

    /// would_block if the log is not open yet, the journal is full or the schema check is undecided; nothing has happened then.
    AppendOutcome append_to(replication::Partition* partition,
                            AppendItem& item,
                            const AppendOptions& options,
                            WallTime now);
    /// Holds the batch back if it was sent behind a missed one.
    AppendOutcome append_in_sequence(replication::Partition& partition,
                                     AppendItem& item,
                                     const AppendOptions& options,
                                     WallTime now);
    AppendOutcome check_and_append(replication::Partition& partition,
                                   AppendItem& item,
                                   const AppendOptions& options,
                                   WallTime now);
    /// For a retriable error of which no log keeps a note.
    AppendOutcome miss(const AppendItem& item, AppendOutcome error);
    /// Sets `outcome` at once, or else returns the batch's place in the queue, for `append_queued`.
    std::optional<AppendQueue::Place> try_append(AppendItem& item,
                                                 const AppendOptions& options,
                                                 WallTime now,
                                                 AppendOutcome& outcome);
    /// Waits in the queue, and then for the log, the journal's memory and the schema registry.
    Task<Status> append_queued(AppendQueue::Place queued,
                               AppendItem& item,
                               AppendOptions options,
                               AppendOutcome& outcome);
    [[nodiscard]] bool enters_transaction(const AppendItem& item,
                                          const AppendOptions& options) const;
    Task<Status> append_entering(AppendQueue::Place queued,
                                 std::vector<EnteringItem> entering,
                                 AppendOptions options);
    void refuse_entry(const EnteringItem& entering, ErrorCode code) const;
    /// For the last of the items that was appended. False if none was.
    bool stamp_when_durable(const std::vector<AppendItem>& items,
                            const std::vector<AppendOutcome>& outcomes,
                            replication::OffsetStamp& stamp) const;

    const MetadataView& metadata_;
    PartitionTable& partitions_;
    storage::LogStore& store_;
    Codecs& codecs_;
    LimitLog& limits_;
    ReplicaStatus& replicas_;
    TransactionAdmission& transactions_;
    SchemaValidator& schemas_;
    Acknowledgements acknowledgements_;
    FollowerPacing pacing_;
    const bool ignores_queued_;
    AppendQueue queue_;
    MissedBatches missed_;
    Histogram& disk_times_;
    Histogram& replication_times_;
};

}  // namespace ottla::broker
