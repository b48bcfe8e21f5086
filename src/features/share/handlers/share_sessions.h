// SPDX-License-Identifier: Apache-2.0
// ShareSessions: the share sessions of a node. A client may use a session on several connections, and
// connections move between shards, so a session lives on the shard that its member id selects. Shard 0
// counts the sessions of the whole node.
#pragma once

#include "features/share/state/session_table.h"
#include "ottla/metrics.h"
#include "server/api_table.h"
#include "shard/feature.h"

namespace ottla::share {

class SharePartitions;

class ShareSessions final : public broker::Feature {
public:
    ShareSessions(const broker::Services& services, SharePartitions& partitions);

    [[nodiscard]] SharePartitions& partitions() const { return partitions_; }
    /// fetch.max.bytes
    [[nodiscard]] size_t max_response_bytes() const { return max_response_bytes_; }

    /// SessionTable::apply on the session's shard, or share_session_limit_reached. A session that it
    /// opens ends with `connection`. After one that it closes, the caller calls `release`.
    Task<Result<SessionView>> apply(SessionRequest& request, server::Session& connection);
    /// SharePartitions::release on all shards.
    Task<> release(const SessionMember& member, bool waits);

private:
    class ConnectionSessions;

    Task<Result<SessionView>> apply_here(const SessionRequest& request);
    Task<Status> close_connection(uint64_t connection);
    /// Changes the node's count of sessions, unless that would exceed the limit.
    Task<Status> count(int64_t change);
    Task<Status> count_here(int64_t change);

    SharePartitions& partitions_;
    broker::LimitLog& limits_;
    const int64_t max_sessions_;
    const size_t max_response_bytes_;
    Gauge& count_;
    SessionTable table_;
};

/// ShareFetch and ShareAcknowledge.
std::span<const server::ApiHandler> share_delivery_apis();

}  // namespace ottla::share
