// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/transaction_markers.h"

#include "features/groups/group_coordinators.h"
#include "shard/shard.h"

namespace ottla::broker {

namespace {

/// A replica that does not keep up holds back what is written with its marker for so long; then it is
/// written again, which changes nothing.
constexpr Duration kCommitTimeout = std::chrono::seconds(5);

Error not_here() {
    return {ErrorCode::not_leader_or_follower, "this broker does not lead the partition"};
}

Task<Status> write_one(Shard& shard, MarkerItem item) {
    replication::Partition* partition = shard.find(item.key);
    if (partition == nullptr) co_return std::unexpected(not_here());
    if (partition->log_name().topic == kGroupTopic) {
        auto ending = shard.groups().end_transaction(item.key, item.marker);
        co_return co_await std::move(ending);
    }
    const Instant deadline = shard.runtime().now() + kCommitTimeout;
    auto appended = partition->append_marker(item.marker, shard.runtime().wall_time());
    while (!appended && appended.error().error.code == ErrorCode::would_block) {
        const std::string directory = partition->log().log_dir();
        co_await shard.store().wait_for_room(directory);
        partition = shard.find(item.key);
        if (partition == nullptr) co_return std::unexpected(not_here());
        appended = partition->append_marker(item.marker, shard.runtime().wall_time());
    }
    if (!appended) co_return std::unexpected(std::move(appended).error().error);
    auto waiting = partition->wait_committed(appended->end, appended->epoch, deadline);
    co_return co_await std::move(waiting);
}

/// As a coordinator of transactions expects it, which knows partitions, not groups.
ErrorCode code_of(const Status& written) {
    if (written) return ErrorCode::none;
    const ErrorCode code = written.error().code;
    const bool is_elsewhere = code == ErrorCode::not_coordinator ||
                              code == ErrorCode::coordinator_load_in_progress ||
                              code == ErrorCode::fenced_leader_epoch;
    return is_elsewhere ? ErrorCode::not_leader_or_follower : code;
}

/// On the shard that owns them all.
Task<std::vector<ErrorCode>> write_here(Shard& shard, std::vector<MarkerItem> items) {
    std::vector<Task<Status>> writes;
    writes.reserve(items.size());
    for (const MarkerItem& item : items) writes.push_back(write_one(shard, item));
    auto all = when_all(shard.runtime(), std::move(writes));
    const std::vector<Status> written = co_await std::move(all);
    std::vector<ErrorCode> codes;
    codes.reserve(written.size());
    for (const Status& one : written) codes.push_back(code_of(one));
    co_return codes;
}

}  // namespace

Task<std::vector<ErrorCode>> write_markers(Shard& shard, std::vector<MarkerItem> items) {
    std::vector<ShardIndex> owners;
    for (const MarkerItem& item : items) owners.push_back(shard.owner_of(item.key));
    auto write = [&shard](ShardIndex owner, std::vector<MarkerItem> some) {
        auto work = [held = std::move(some)](Shard& there) mutable {
            return write_here(there, std::move(held));
        };
        return shard.on(owner, std::move(work));
    };
    auto writing = write_by_place(shard.runtime(), std::move(items), std::move(owners), write);
    co_return co_await std::move(writing);
}

}  // namespace ottla::broker
