// SPDX-License-Identifier: Apache-2.0
// RedriveLock: lets one redrive of a group run at a time. Its holder is the only member of a classic
// group. Each run offers an assignor with its own name, so the coordinator refuses every other run
// with INCONSISTENT_GROUP_PROTOCOL, and does not rebalance. If the holder dies, its session expires.
//
// The member is static. So a run that spans several calls of the console takes the lock again in
// each, which also fences what is left of the call before.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/background.h"
#include "client/groups.h"

namespace ottla::client {

class RedriveLock {
public:
    /// `run` is unique. `timeout` is that of each request.
    RedriveLock(Client& client, std::string group, std::string run, Duration timeout)
        : client_(client),
          group_(std::move(group)),
          run_(std::move(run)),
          timeout_(timeout),
          heartbeats_(client.runtime()) {}

    /// The member subscribes to `topic`, so that the group's offsets in it do not expire.
    Task<Status> acquire(std::string topic);
    /// Fails if the session has expired.
    Task<Status> heartbeat();
    /// The session timeout of the run that holds it. Nothing if none does.
    Task<Result<std::optional<std::chrono::seconds>>> session_of_holder();
    /// Call it before the destructor. Without `releases`, the lock stays until its session expires.
    Task<> close(bool releases);

    [[nodiscard]] bool was_acquired() const { return !member_.member_id.empty(); }
    [[nodiscard]] const CommitAs& member() const { return member_; }

private:
    [[nodiscard]] Instant deadline() const { return client_.runtime().now() + timeout_; }
    template <class Request>
    auto call(Request request) -> decltype(std::declval<Connection&>().call(request, Instant()));
    Task<Status> join(std::string topic, std::chrono::seconds session_timeout);
    Task<> keep_alive();

    Client& client_;
    const std::string group_;
    const std::string run_;
    const Duration timeout_;
    /// The run and its session timeout, which DescribeGroups shows in no other way.
    std::string instance_;
    CommitAs member_;
    Background heartbeats_;
};

}  // namespace ottla::client
