// SPDX-License-Identifier: Apache-2.0
// SharePartitions: the share partitions of one shard, and what requests do with them there.
//
// Invariant: a fetch gets no record whose acceptance was confirmed before the fetch arrived. A leader
// that was replaced without knowing it could break that. So records that were in the log by then are
// sent only after a later write to the share coordinator has succeeded. Usually that is the write of
// the acknowledgements in the same request.
#pragma once

#include "features/share/delivery/dead_letters.h"
#include "features/share/delivery/shard_work.h"
#include "features/share/delivery/share_partition.h"
#include "shard/feature.h"

namespace ottla::share {

class SharePartitions final : public broker::Feature, public broker::ShareReporter {
public:
    SharePartitions(const broker::Services& services, StateClient& state);

    /// Applies acknowledgements and forgotten partitions, and returns when they are stored.
    Task<Status> acknowledge(ShardWork& work);
    Task<Status> acquire(ShardWork& work, FetchBudget& budget);
    /// Waits until `min_bytes` are available, the work is complete, the deadline passes or the ticket
    /// is cancelled. It sets `is_ready`.
    Task<Status> park(ShardWork& work, size_t min_bytes, Instant deadline, uint64_t ticket);
    Task<Status> cancel(uint64_t ticket);
    /// The member's session has ended. With `waits`, it returns when the release is stored.
    Task<Status> release(const SessionMember& member, bool waits);

    void report(std::vector<broker::ShareDelivery>& deliveries) const override;
    void on_metadata(const metadata::MetadataImage& /*image*/) override {
        dead_letters_.client().abort_fenced();
    }
    /// Stops the delivery on all shards. Returns when the records in flight are acknowledged and the
    /// pending dead letters written, or after ottla.share.drain.timeout.ms.
    Task<> drain() override;
    Task<> resign() override;
    Task<> stop() override { return background_.close(); }

private:
    using Pointer = std::shared_ptr<SharePartition>;
    /// A share partition, and the version of it that a request waits for.
    struct PendingWrite {
        Pointer partition;
        uint64_t version = 0;
        PartitionWork* work = nullptr;
    };

    [[nodiscard]] Result<replication::Partition*> find_led(const PartitionKey& key) const;
    [[nodiscard]] Pointer find(const ShareKey& key) const;
    Result<Pointer> open(const ShareKey& key, LeaderEpoch leader_epoch);
    /// The share partition of each of `work.partitions`, or null. The first call attaches the member.
    std::vector<Pointer> resolve(ShardWork& work);
    Task<> remove_closed();
    Task<Status> drain_here(Duration timeout);

    const size_t max_partitions_;
    Gate background_;
    DeadLetters dead_letters_;
    DeliveryServices services_;
    Gauge& count_;
    /// Closed ones stay for a while, for their metrics.
    std::map<ShareKey, Pointer> partitions_;
    std::map<uint64_t, Event*> parked_;
    bool is_removing_ = false;
    bool is_stopping_ = false;
    Event stopping_;
};

}  // namespace ottla::share
