// SPDX-License-Identifier: Apache-2.0
// Between Fetch on the wire and the types of fetch_partition.h, for consumers and followers alike.
#pragma once

#include "features/fetch/apis.h"
#include "features/fetch/fetch_partition.h"
#include "features/fetch/fetch_sessions.h"
#include "protocol/fetch.h"
#include "replication/partition.h"
#include "server/fetch_planner.h"

namespace ottla::server {

/// From these versions on, topics are named by id, and a follower sends its broker epoch.
inline constexpr int16_t kFirstFetchWithIds = 13;
inline constexpr int16_t kFirstFetchWithReplicaState = 15;

broker::FetchCaller caller_of(const FetchContext& context, const protocol::FetchRequest& request);
/// `arrived`: the wait counts from then.
broker::FetchLimits limits_of(const FetchContext& context,
                              const protocol::FetchRequest& request,
                              Instant arrived);
broker::FetchPosition position_of(const protocol::FetchRequest::FetchPartition& wanted);

/// Appends a partition with everything but its aborted transactions, and takes the records. Partitions of
/// a topic that follow each other share an entry.
protocol::FetchResponse::PartitionData& add_partition(protocol::FetchResponse& response,
                                                      int16_t version,
                                                      const broker::FetchTopic& topic,
                                                      PartitionIndex index,
                                                      replication::FetchAnswer& result);

}  // namespace ottla::server
