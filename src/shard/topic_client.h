// SPDX-License-Identifier: Apache-2.0
// TopicClient: this broker's own requests to the leader of a partition, whichever broker that is. Where this broker leads,
// no connection is used. A call is one attempt, with a timeout. Close the client before it is destroyed.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "client/first_unread.h"
#include "shard/broker_links.h"
#include "shard/placement.h"
#include "shard/shard_router.h"
#include "storage/read/log_slice.h"
#include "storage/segment/leader_epochs.h"

namespace ottla::broker {

/// The special timestamps of ListOffsets.
enum class OffsetSpec : int8_t {
    latest = -1,
    earliest = -2,
    earliest_local = -4,
    earliest_pending_upload = -6
};

/// Reads a replica of this shard, as a Fetch request would.
Task<Result<client::PartitionRecords>> read_local_replica(const PartitionTable& partitions,
                                                          PartitionKey key,
                                                          client::PartitionRead read);

class TopicClient final : public Sharded {
public:
    struct Position {
        PartitionIndex index;
        Offset from;
    };
    struct Fetched {
        PartitionIndex index;
        ErrorCode error = ErrorCode::none;
        Buffer records;  ///< the last batch may be cut
    };

    explicit TopicClient(const Services& services);

    /// With acks=all. Returns the offset behind the batch. After an error it may still be appended.
    Task<Result<Offset>> append(PartitionKey key, Buffer batch);
    Task<Result<Offset>> list_offset(PartitionKey key, OffsetSpec spec);
    /// Where `epoch` ends on the leader, which is another broker.
    Task<Result<storage::EpochEnd>> end_of_epoch(PartitionKey key, LeaderEpoch epoch);
    /// Waits a little for committed records. The partitions have one leader and, if that is this broker, one shard.
    Task<Result<std::vector<Fetched>>> fetch(Uuid topic_id, std::vector<Position> positions);
    Task<Result<client::PartitionRecords>> read(PartitionKey key, client::PartitionRead read);

    void abort_fenced();
    Task<> close();

private:
    struct Leader {
        BrokerId id;
        LeaderEpoch epoch;
        std::string topic;
    };

    [[nodiscard]] Result<Leader> leader_of(const PartitionKey& key) const;
    template <class Request>
    Task<Result<typename Request::Response>> call(BrokerLinks& links,
                                                  BrokerId broker,
                                                  Request request);
    Task<Result<Offset>> append_here(PartitionKey key, Buffer batch);
    Task<Result<Offset>> list_offset_here(PartitionKey key, OffsetSpec spec);
    Task<std::vector<Fetched>> fetch_here(Uuid topic_id, std::span<const Position> positions);

    const Services& services_;
    BrokerLinks links_;
    /// A long poll would delay the requests behind it.
    BrokerLinks polls_;
};

}  // namespace ottla::broker
