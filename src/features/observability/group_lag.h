// SPDX-License-Identifier: Apache-2.0
// GroupLag: how far the groups that this node coordinates are behind, in records and in seconds. Where the
// partitions end is known here for those that have a replica on this node; the leaders of the others are asked, and
// what does not answer soon is left out of this look. After a restart or a move of the coordinator, the age of the
// oldest unread record comes from its timestamp. Those are read in the background, and the age is unknown until then.
// Transaction markers and aborted records have no age, so the log is also read at a position that has waited a second.
// Belongs to shard 0. Close it before it dies (simulation excepted).
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/background.h"
#include "contracts/lag_report.h"
#include "features/observability/end_history.h"
#include "features/observability/shard_view.h"
#include "features/observability/unread_offsets.h"
#include "server/end_offsets.h"
#include "shard/services.h"
#include "shard/topic_client.h"

namespace ottla::admin {

/// Of one group in one topic.
struct Lag {
    int64_t records = 0;
    Duration age{};            ///< of the oldest record that it has not read
    bool is_measured = false;  ///< in one partition at least
    uint64_t unknown_partitions = 0;
    /// An unread record is older than this node's first look, so `age` depends on its producer's clock.
    bool has_unobserved = false;
    /// The timestamp of such a record is not read yet, so `age` is only a lower bound.
    bool has_undated = false;
};
/// By group and topic.
using Lags = std::map<std::pair<std::string, std::string>, Lag>;

class GroupLag {
public:
    GroupLag(const broker::Services& services, ShardMonitor& monitor);

    /// Only a lag in seconds needs timestamps, which may have to come from a disk or the remote store.
    enum class Unit : uint8_t { records, seconds };

    /// The records of `queues` that are not due are no lag.
    Task<Lags> measure(std::vector<broker::GroupPosition> positions,
                       broker::QueueBacklogs queues,
                       Unit unit);
    Task<> close();

private:
    using Keys = std::vector<broker::PartitionKey>;
    struct PartitionHistory {
        EndHistory ends;
        UnreadOffsets unread;
    };
    /// A position whose first unread record is not known, or lacks a timestamp that the history needs.
    struct UndatedRecord {
        broker::PartitionKey key;
        Offset offset;
    };

    /// `keys` are the partitions of `positions`.
    Task<std::vector<UndatedRecord>> find_undated(
        const std::vector<broker::GroupPosition>& positions,
        const Keys& keys,
        const server::Ends& ends);
    /// Returns after a second at the latest, and the reads continue.
    Task<> date_records(std::vector<UndatedRecord> records);
    Task<> read_timestamps(std::vector<UndatedRecord> records);
    Task<Status> read_timestamp(UndatedRecord record);
    [[nodiscard]] bool needs_read(PartitionHistory& history, Offset position) const;
    Task<Result<client::PartitionRecords>> read_paced(broker::PartitionKey key,
                                                      client::PartitionRead read);
    Task<Status> pause_for(size_t bytes);

    Runtime& runtime_;
    const broker::MetadataView& metadata_;
    Codecs& codecs_;
    server::EndOffsets end_offsets_;
    std::map<broker::PartitionKey, PartitionHistory> histories_;
    broker::TopicClient client_;
    bool is_reading_ = false;
    Event read_;
    Background reads_;
};

}  // namespace ottla::admin
