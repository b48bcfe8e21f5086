// SPDX-License-Identifier: Apache-2.0
// How a node stops: leadership is handed over, who waits is let go, and what it has is closed cleanly.
#include <fmt/format.h>

#include "base/settings/replication.h"
#include "node/node.h"

namespace ottla::node {

namespace {

using namespace std::chrono_literals;

/// `docker compose down` kills after ten seconds, and the logs have to be closed too.
constexpr Duration kHandOverLimit = 5s;

/// Flushed, checkpointed and closed; what the checkpoint files should say, a list for each
/// directory.
using Checkpoints = std::vector<std::vector<storage::LogCheckpoint>>;
Task<Result<Checkpoints>> close_store(broker::Shard& shard,
                                      std::vector<storage::ServedDirectory> directories) {
    CO_TRY_STATUS(co_await shard.store().close());
    Checkpoints checkpoints;
    for (const storage::ServedDirectory& directory : directories) {
        checkpoints.push_back(shard.store().checkpoints(directory.path));
    }
    co_return checkpoints;
}

}  // namespace

Task<> Node::hand_over() {
    const bool wanted = facts_.settings.flag(setting::kControlledShutdownEnable);
    if (wanted) co_await membership_.hand_over(kHandOverLimit);
}

Task<> Node::begin_leaving() {
    leaving_ = true;
    patience_.end();
    failed_.notify_all();
    published_changed_.notify_all();
    applied_.notify_all();
    for (uint32_t index = 0; index < facts_.shard_count; ++index) {
        auto work = [](broker::Shard& there) { return there.stop_waiting_for_space(); };
        (void)co_await control_.on(ShardIndex{index}, std::move(work));
    }
    if (stalls_) co_await stalls_->close();
    co_await addresses_.close();
    co_await membership_.close();
    // While this node is still reachable: whoever follows it hears that it leads no more.
    co_await close_quorum();
    co_await link_.close();
    // Nor is a controller waited for that may never come back.
    co_await peers_.close();
    co_await channel_.close();
}

Task<> Node::close_quorum() {
    if (!quorum_) co_return;
    const Status closed = co_await quorum_->close();
    if (closed) metadata_end_ = quorum_->metadata_end();
    // A quorum that failed has said so, and keeps nothing that a close would save.
    if (closed || failure_) co_return;
    log_.write(LogLevel::error,
               fmt::format("the metadata log was not closed cleanly: {}", closed.error().detail));
}

Task<Status> Node::leave() {
    // What was acknowledged in an earlier run is synced in any case, or the directory is lost.
    if (stores_open_ && !std::exchange(finishing_recovery_, true)) co_await finish_recovery();
    co_await background_.close();
    co_await partitions_.close();
    co_await close_partitions();
    if (!stores_open_) co_return Status();
    const Status closed = co_await close_stores();
    if (!closed) {
        log_.write(LogLevel::error,
                   fmt::format("the shutdown was not clean, so the next start will replay the "
                               "journal: {}",
                               closed.error().detail));
    }
    co_return closed;
}

Task<> Node::close_partitions() {
    std::vector<Task<Status>> closing;
    for (uint32_t index = 0; index < control_.router().count_with_control(); ++index) {
        auto work = [](broker::Shard& there) { return there.close(); };
        closing.push_back(control_.on(ShardIndex{index}, std::move(work)));
    }
    auto all = when_all(ports_.runtime, std::move(closing));
    (void)co_await std::move(all);
}

Task<Status> Node::close_stores() {
    const auto served = directories_->served();
    std::vector<Task<Result<Checkpoints>>> closing;
    for (uint32_t index = 0; index < facts_.shard_count; ++index) {
        auto work = [served](broker::Shard& there) { return close_store(there, served); };
        closing.push_back(control_.on(ShardIndex{index}, std::move(work)));
    }
    auto all = when_all(ports_.runtime, std::move(closing));
    std::vector<Result<Checkpoints>> closed = co_await std::move(all);
    Checkpoints together(served.size());
    for (Result<Checkpoints>& shard : closed) {
        CO_TRY(Checkpoints own, std::move(shard));
        for (size_t i = 0; i < own.size(); ++i) {
            together[i].insert(together[i].end(), own[i].begin(), own[i].end());
        }
    }
    // Without a registration of this process the epoch of the last one holds.
    const bool registered = broker_epoch().value() >= 0;
    const BrokerEpoch epoch = registered ? broker_epoch() : directories_->previous_broker_epoch();
    co_return co_await directories_->close(std::move(together), epoch, metadata_end_);
}

}  // namespace ottla::node
