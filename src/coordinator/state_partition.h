// SPDX-License-Identifier: Apache-2.0
// StatePartition: a partition of an internal topic as its coordinator sees it (coordinator/state_log.h).
// It looks the partition up for every call, because a partition may leave the shard at any time; what
// waits inside one is ended by the partition itself.
#pragma once

#include "coordinator/state_log.h"
#include "shard/placement.h"
#include "shard/services.h"

namespace ottla::replication {
class Partition;
}

namespace ottla::broker {

class StatePartition final : public coordinator::StateLog {
public:
    StatePartition(const Services& services, PartitionKey key)
        : runtime_(services.ports.runtime),
          codecs_(services.codecs),
          metadata_(services.metadata),
          partitions_(services.partitions),
          store_(services.store),
          key_(key) {}

    [[nodiscard]] Offset log_start() const override;
    [[nodiscard]] Offset log_end() const override;
    [[nodiscard]] Offset committed_end(LeaderEpoch epoch) const override;
    [[nodiscard]] size_t max_batch_bytes() const override;
    Task<Result<Buffer>> read(Offset from, size_t max_bytes) override;
    Result<Offset> append(LeaderEpoch epoch, Buffer batch) override;
    Result<Offset> append_marker(LeaderEpoch epoch, const TransactionMarker& marker) override;
    Task<> wait_for_room() override;
    Task<Status> wait_committed(LeaderEpoch epoch, Offset end, Instant deadline) override;

private:
    [[nodiscard]] replication::Partition* find() const;
    /// The partition, if this broker leads it in `epoch`.
    [[nodiscard]] Result<replication::Partition*> find_led(LeaderEpoch epoch) const;

    Runtime& runtime_;
    Codecs& codecs_;
    const MetadataView& metadata_;
    PartitionTable& partitions_;
    storage::LogStore& store_;
    PartitionKey key_;
};

}  // namespace ottla::broker
