// SPDX-License-Identifier: Apache-2.0
// Single requests of commands, within the session's timeout.
#pragma once

#include <map>

#include "app/cli/cli.h"
#include "protocol/describe_log_dirs.h"

namespace ottla::app {

template <class Request>
Task<Result<typename Request::Response>> call_any(Session session, Request request) {
    CO_TRY(auto* connection, co_await session.client.any(session.deadline()));
    co_return co_await connection->call(std::move(request), session.deadline());
}

/// The client must know the broker from an earlier Metadata response.
template <class Request>
Task<Result<typename Request::Response>> call_broker(Session session,
                                                     int32_t broker,
                                                     Request request) {
    CO_TRY(auto* connection, co_await session.client.broker(BrokerId{broker}, session.deadline()));
    co_return co_await connection->call(std::move(request), session.deadline());
}

using LogDirs = std::vector<protocol::DescribeLogDirsResponse::DescribeLogDirsResult>;
/// With the replicas of `partitions`, which are sorted; with all replicas if that is null.
Task<Result<LogDirs>> describe_log_dirs(Session session,
                                        int32_t broker,
                                        const std::vector<TopicPartition>* partitions);

struct ReplicaLog {
    TopicPartition partition;
    std::string directory;
    int64_t size = 0;
    /// The copy that a move between directories is filling.
    bool is_future = false;
};
std::vector<ReplicaLog> replica_logs(const LogDirs& directories);

/// "orders-3"
std::string partition_name(const TopicPartition& partition);

}  // namespace ottla::app
