// SPDX-License-Identifier: Apache-2.0
// How a node notices that it hears the metadata quorum no more.
#include "broker/replicas.h"
#include "node/node.h"

namespace ottla::node {
namespace {

constexpr Duration kTurn = std::chrono::milliseconds(100);
/// Counted in turns: after a pause of this process the others have time to be heard.
constexpr int kSilentTurns = replication::Isolation::kSilence / kTurn;

Task<Status> set_quorum_heard(broker::Shard& shard, bool is_heard) {
    shard.replicas().isolation().set_quorum_heard(is_heard);
    co_return Status();
}

}  // namespace

Task<> Node::watch_quorum() {
    const Gate::Pass pass = background_.enter();
    while (!leaving_ && quorum_->image()->brokers.size() < 2) co_await applied_.wait();
    for (int silent = 0; pass && !leaving_;) {
        const Instant began = ports_.runtime.now();
        auto turn = ports_.runtime.sleep_for(kTurn);
        auto leaving = failed_.wait();
        co_await when_any(turn, leaving);
        const raft::Raft& raft = quorum_->raft();
        const Instant heard = raft.is_leader() ? raft.majority_heard(ports_.runtime.now())
                                               : membership_.last_answer();
        const bool was_heard = silent < kSilentTurns;
        silent = heard >= began ? 0 : std::min(silent + 1, kSilentTurns);
        const bool is_heard = silent < kSilentTurns;
        for (uint32_t index = 0; index < shards_.size() && is_heard != was_heard; ++index) {
            auto work = [is_heard](broker::Shard& there) {
                return set_quorum_heard(there, is_heard);
            };
            (void)co_await shards_[0]->on(ShardIndex{index}, std::move(work));
        }
    }
}

}  // namespace ottla::node
