// SPDX-License-Identifier: Apache-2.0
// How a node notices that it hears the metadata quorum no more.
#include "base/interval.h"
#include "base/settings/quorum.h"
#include "base/settings/replication.h"
#include "node/node.h"
#include "replication/isolation.h"

namespace ottla::node {
namespace {

constexpr Duration kTurn = std::chrono::milliseconds(100);

/// How long neither the quorum nor a follower may be heard, on a network without delay. It has to be longer than a
/// follower's long poll, and than the other nodes wait before they replace this broker.
Duration base_silence(const Settings& settings) {
    const Duration poll = interval_of(settings.number(setting::kReplicaFetchWaitMaxMs));
    const Duration silence = std::max(replication::Isolation::kSilence, poll + kTurn);
    if (!settings.is_set(setting::kBrokerSessionTimeoutMs)) return silence;
    return std::max(silence, interval_of(settings.number(setting::kBrokerSessionTimeoutMs)));
}

Task<Status> set_quorum_heard(broker::Shard& shard, bool is_heard, Duration limit) {
    shard.partitions().replica_events().set_quorum_heard(is_heard, limit);
    co_return Status();
}

}  // namespace

Task<> Node::watch_quorum() {
    const Gate::Pass pass = background_.enter();
    while (!leaving_ && quorum_->image()->brokers.size() < 2) co_await applied_.wait();
    const Duration base = base_silence(facts_.settings);
    Duration limit = base + membership_.network_allowance();
    // Counted in turns: after a pause of this process the others have time to be heard.
    for (Duration silence{}; pass && !leaving_;) {
        const Instant began = ports_.runtime.now();
        auto turn = ports_.runtime.sleep_for(kTurn);
        auto leaving = failed_.wait();
        co_await when_any(turn, leaving);
        const raft::Raft& raft = quorum_->raft();
        const Instant heard = raft.is_leader() ? raft.majority_heard(ports_.runtime.now())
                                               : membership_.last_answer();
        const bool was_heard = silence + kTurn / 2 < limit;
        silence = heard >= began ? Duration{} : silence + kTurn;
        if (heard >= began) limit = base + membership_.network_allowance();
        const bool is_heard = silence + kTurn / 2 < limit;
        for (uint32_t index = 0; index < facts_.shard_count && is_heard != was_heard; ++index) {
            auto work = [is_heard, limit](broker::Shard& there) {
                return set_quorum_heard(there, is_heard, limit);
            };
            (void)co_await control_.on(ShardIndex{index}, std::move(work));
        }
    }
}

}  // namespace ottla::node
