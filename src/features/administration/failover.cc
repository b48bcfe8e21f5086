// SPDX-License-Identifier: Apache-2.0
#include "features/administration/failover.h"

#include "features/administration/administration.h"

namespace ottla::server {

namespace {

using namespace std::chrono_literals;

constexpr Duration kBetweenLooks = 20ms;
/// A process that ends closes one connection after the other: a client may have seen it before this node.
constexpr Duration kLastSockets = 5ms;
/// A connection that is younger asks because it is new.
constexpr Duration kNewConnection = 100ms;

/// `is_wary`: librdkafka asks again on a connection that it had before.
Task<std::vector<BrokerId>> wait_here(broker::Administration& local, bool is_wary) {
    const broker::ReplicaStatus& replicas = local.replicas();
    if (is_wary && replicas.follows_any()) (void)co_await local.runtime().sleep_for(kLastSockets);
    while (replicas.expects_election()) {
        const Instant next_look = local.runtime().now() + kBetweenLooks;
        (void)co_await local.metadata().wait_for_image(local.metadata().image().end + 1, next_look);
    }
    if (!is_wary) co_return std::vector<BrokerId>();
    co_return replicas.recently_fenced();
}

}  // namespace

Task<std::vector<BrokerId>> wait_for_election(AdminContext context) {
    const bool is_wary = context.session.is_librdkafka &&
                         context.runtime().now() - context.session.since >= kNewConnection;
    auto work = [is_wary](broker::Administration& here) { return wait_here(here, is_wary); };
    auto waiting = context.on(context.runtime().shard(), work);
    co_return co_await std::move(waiting);
}

}  // namespace ottla::server
