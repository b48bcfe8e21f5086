// SPDX-License-Identifier: Apache-2.0
#include "features/administration/failover.h"

#include "features/followers/replicas.h"

namespace ottla::server {

namespace {

using namespace std::chrono_literals;

constexpr Duration kBetweenLooks = 20ms;
/// A process that ends closes one connection after the other: a client may have seen it before this node.
constexpr Duration kLastSockets = 5ms;
/// A connection that is younger asks because it is new.
constexpr Duration kNewConnection = 100ms;

/// `is_wary`: librdkafka asks again on a connection that it had before.
Task<std::vector<BrokerId>> wait_here(broker::Shard& shard, bool is_wary) {
    const broker::Replicas& replicas = shard.replicas();
    if (is_wary && replicas.follows_any()) (void)co_await shard.runtime().sleep_for(kLastSockets);
    while (replicas.expects_election()) {
        const Instant next_look = shard.runtime().now() + kBetweenLooks;
        (void)co_await shard.wait_for_image(shard.image().end + 1, next_look);
    }
    if (!is_wary) co_return std::vector<BrokerId>();
    co_return replicas.departures().still_listed(shard.runtime().now());
}

}  // namespace

Task<std::vector<BrokerId>> wait_for_election(Context context) {
    const bool is_wary = context.session.is_librdkafka &&
                         context.runtime().now() - context.session.since >= kNewConnection;
    auto work = [is_wary](broker::Shard& here) { return wait_here(here, is_wary); };
    auto waiting = context.on(context.runtime().shard(), work);
    co_return co_await std::move(waiting);
}

}  // namespace ottla::server
