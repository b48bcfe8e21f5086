// SPDX-License-Identifier: Apache-2.0
// The last step of a start: what was replayed is synced, and the journals of this run begin.
#include <fmt/format.h>

#include "node/node.h"

namespace ottla::node {

namespace {

constexpr Duration kFullDiskInterval = std::chrono::milliseconds(500);

Task<Status> begin_writing(broker::Shard& shard, std::string log_dir) {
    CO_TRY_STATUS(co_await shard.store().begin_writing(log_dir));
    shard.partitions().replica_events().begin_following(log_dir);
    co_return Status();
}

Task<Status> lose_directory(broker::Shard& shard, std::string log_dir, Error why) {
    shard.store().take_offline(log_dir, why);
    co_return Status();
}

double milliseconds(Duration span) {
    return std::chrono::duration<double, std::milli>(span).count();
}

}  // namespace

void Node::start_finishing_recovery() {
    if (!std::exchange(finishing_recovery_, true))
        ports_.runtime.spawn(finish_recovery_in_background());
}

Task<> Node::finish_recovery_in_background() {
    const Gate::Pass pass = background_.enter();
    if (pass) co_await finish_recovery();
}

Task<> Node::finish_recovery() {
    const auto served = directories_->served();
    for (size_t i = 0; i < served.size(); ++i) {
        if (served[i].failure) continue;
        const Status finished = co_await finish_recovery_of(i);
        if (!finished) co_await take_offline(served[i].path, finished.error());
    }
}

/// A full disk is waited for, as the journals wait for it: the old ones are kept meanwhile.
Task<Status> Node::finish_recovery_of(size_t index) {
    const std::string path = directories_->served()[index].path;
    Status finished = co_await directories_->finish_recovery(index);
    while (!finished && finished.error().code == ErrorCode::no_space && !leaving_) {
        auto sleep = ports_.runtime.sleep_for(kFullDiskInterval);
        auto leaving = failed_.wait();
        co_await when_any(sleep, leaving);
        finished = co_await directories_->finish_recovery(index);
    }
    CO_TRY_STATUS(finished);
    for (uint32_t i = 0; i < facts_.shard_count; ++i) {
        auto work = [path](broker::Shard& there) { return begin_writing(there, path); };
        CO_TRY_STATUS(co_await control_.on(ShardIndex{i}, std::move(work)));
    }
    const storage::RestartFigures& took = directories_->restart(index);
    if (took.groups == 0) co_return Status();
    log_.write(
        LogLevel::info,
        fmt::format("log directory {}: recovered from an unclean shutdown with {:.1f} MiB of "
                    "journals, {} writes: read in {:.0f} ms, replayed in {:.0f} ms, then synced in "
                    "{:.0f} ms",
                    path, static_cast<double>(took.journal_bytes) / (1024 * 1024), took.groups,
                    milliseconds(took.finding), milliseconds(took.replaying),
                    milliseconds(took.syncing)));
    co_return Status();
}

Task<> Node::take_offline(std::string log_dir, Error why) {
    for (uint32_t i = 0; i < facts_.shard_count; ++i) {
        auto work = [log_dir, why](broker::Shard& there) {
            return lose_directory(there, log_dir, why);
        };
        (void)co_await control_.on(ShardIndex{i}, std::move(work));
    }
}

}  // namespace ottla::node
