// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/transaction_markers.h"

#include "shard/partition_table.h"
#include "storage/directory/log_store.h"

namespace ottla::broker {

namespace {

/// A replica that does not keep up holds back what is written with its marker for so long; then it is
/// written again, which changes nothing.
constexpr Duration kCommitTimeout = std::chrono::seconds(5);

Error not_here() {
    return {ErrorCode::not_leader_or_follower, "this broker is not the leader of the partition"};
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

}  // namespace

Task<Status> TransactionMarkers::write_one(MarkerItem item) {
    replication::Partition* partition = partitions_.find(item.key);
    if (partition == nullptr) co_return std::unexpected(not_here());
    if (const auto routed = writers_.find(partition->log_name().topic); routed != writers_.end()) {
        auto ending = routed->second->end_transaction(item.key, item.marker);
        co_return co_await std::move(ending);
    }
    const Instant deadline = runtime().now() + kCommitTimeout;
    auto appended = partition->append_marker(item.marker, runtime().wall_time());
    while (!appended && appended.error().error.code == ErrorCode::would_block) {
        const std::string directory = partition->log().log_dir();
        co_await store_.wait_for_room(directory);
        partition = partitions_.find(item.key);
        if (partition == nullptr) co_return std::unexpected(not_here());
        appended = partition->append_marker(item.marker, runtime().wall_time());
    }
    if (!appended) co_return std::unexpected(std::move(appended).error().error);
    auto waiting = partition->wait_committed(appended->end, appended->epoch, deadline);
    co_return co_await std::move(waiting);
}

Task<std::vector<ErrorCode>> TransactionMarkers::write_here(std::vector<MarkerItem> items) {
    std::vector<Task<Status>> writes;
    writes.reserve(items.size());
    for (const MarkerItem& item : items) writes.push_back(write_one(item));
    auto all = when_all(runtime(), std::move(writes));
    const std::vector<Status> written = co_await std::move(all);
    std::vector<ErrorCode> codes;
    codes.reserve(written.size());
    for (const Status& one : written) codes.push_back(code_of(one));
    co_return codes;
}

Task<std::vector<ErrorCode>> TransactionMarkers::write(std::vector<MarkerItem> items) {
    std::vector<ShardIndex> owners;
    for (const MarkerItem& item : items) owners.push_back(router().owner_of(item.key));
    auto write_on = [this](ShardIndex owner, std::vector<MarkerItem> some) {
        auto work = [held = std::move(some)](TransactionMarkers& there) mutable {
            return there.write_here(std::move(held));
        };
        return on(owner, std::move(work));
    };
    auto writing = write_by_place(runtime(), std::move(items), std::move(owners), write_on);
    co_return co_await std::move(writing);
}

}  // namespace ottla::broker
