// SPDX-License-Identifier: Apache-2.0
// Store: this node's copy of the registry's state. Shard 0 follows `_schemas` from the first call on, replays it on a worker
// and gives every data shard an immutable snapshot. Until then it does nothing.
//
// Invariant: a snapshot is the replay of committed records, at least of all that were committed at some earlier time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "features/registry/state/state.h"
#include "metadata/image.h"
#include "ottla/metrics.h"
#include "shard/topic_follower.h"

namespace ottla::registry {

struct Snapshot {
    StatePtr state;
    /// The state has all records of this partition below `end`.
    broker::PartitionKey key;
    Offset end;
};

class Store final : public broker::Sharded, private broker::TopicFollower::Listener {
public:
    Store(const broker::Services& services, Background& background);

    /// Null until the topic has been read.
    [[nodiscard]] const StatePtr& state() const { return state_; }
    /// Changes with `state`.
    [[nodiscard]] uint64_t revision() const { return revision_; }
    /// Returns when all shards have what the leader had committed at the time of the call. Concurrent calls share a round
    /// trip. invalid_config: the topic is unfit.
    Task<Result<Snapshot>> catch_up(Instant deadline);

    // On shard 0.
    void start_catching_up();
    void on_metadata();
    Task<> close() { return client_.close(); }

private:
    Task<Result<Snapshot>> wait_for_round(Instant deadline);
    Task<> run_rounds();
    Task<Status> run_round();
    Result<broker::PartitionKey> find_topic();
    Task<Status> adopt(StatePtr state);
    Task<Status> on_records(PartitionIndex index,
                            std::vector<broker::TopicFollower::Record> records) override;
    Task<> on_reset() override;
    /// The caller has taken `draft_lock_`, and this gives it back. `versions`: read_plain_version of each record.
    Task<> apply(std::vector<broker::TopicFollower::Record> records,
                 std::vector<std::optional<Version>> versions);

    const broker::Services& services_;
    Background& background_;
    broker::TopicClient client_;
    broker::TopicFollower follower_;
    StatePtr state_;
    uint64_t revision_ = 0;
    Snapshot snapshot_{std::make_shared<const State>(), {}, {}};
    /// The successor of the snapshot, once there are new records. A worker may use it under the lock.
    std::unique_ptr<State> draft_;
    Budget draft_lock_;
    uint64_t resets_ = 0;

    uint64_t wanted_round_ = 0;
    uint64_t started_round_ = 0;
    uint64_t finished_round_ = 0;
    std::optional<Error> error_;
    Event round_ended_;

    /// Null without the listener, and on other shards.
    Gauge* versions_ = nullptr;
    Gauge* bytes_ = nullptr;
    Counter* skipped_ = nullptr;
};

}  // namespace ottla::registry
