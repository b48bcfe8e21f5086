// SPDX-License-Identifier: Apache-2.0
#include "shard/requested_moves.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/settings/replication.h"
#include "config/node_facts.h"
#include "metadata/directory_ids.h"
#include "ottla/log.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "storage/directory/log_store.h"

namespace ottla::broker {
namespace {

using namespace std::chrono_literals;

/// A changed throttle takes effect within this time.
constexpr Duration kMaxThrottleWait = 1s;
constexpr Duration kMaxThrottleCredit = 100ms;

PartitionKey key_of(const storage::Log& log) { return {log.topic_id(), log.name().partition}; }

/// As Kafka answers them; anything else is its own code.
ErrorCode answer_of(ErrorCode code) {
    if (code == ErrorCode::not_found) return ErrorCode::log_dir_not_found;
    if (code == ErrorCode::invalid_argument) return ErrorCode::invalid_topic_exception;
    return code;
}

}  // namespace

Task<ErrorCode> RequestedMoves::alter(PartitionKey key, std::string log_dir) {
    storage::LogStore& store = store_;
    const replication::Partition* const partition = partitions_.find(key);
    // Kafka kept this answer for old clients (KIP-113).
    if (partition == nullptr) co_return ErrorCode::replica_not_available;
    const TopicPartition name = partition->log_name();
    const auto target = store.moves_to(name);
    if (target == log_dir) co_return ErrorCode::none;
    if (target) co_await store.cancel_move(name);
    storage::Log* const log = store.find(name);
    if (log == nullptr || key_of(*log) != key) co_return ErrorCode::replica_not_available;
    if (log->log_dir() == log_dir) co_return ErrorCode::none;
    const Status begun = store.move_log(*log, {log_dir, this, {}});
    if (begun) co_return ErrorCode::none;
    log_.write(LogLevel::warning,
               fmt::format("cannot move {} to {}: {}", log->path(), log_dir, begun.error().detail));
    co_return answer_of(begun.error().code);
}

Task<> RequestedMoves::resume(storage::Log& log, std::vector<storage::FoundCopy> copies) {
    if (copies.empty()) co_return;
    const std::string path = log.path();
    const Status resumed = co_await store_.resume_move(log, std::move(copies), this);
    if (resumed) co_return;
    log_.write(LogLevel::warning,
               fmt::format("cannot resume the move of {}: {}", path, resumed.error().detail));
}

Task<Duration> RequestedMoves::throttle(size_t bytes) {
    const int64_t limit =
        metadata_.settings().number(setting::kReplicaAlterLogDirsIoMaxBytesPerSecond);
    if (limit == INT64_MAX) {
        excess_bytes_ = 0;
        co_return Duration();
    }
    if (runtime_.shard() != ShardIndex{0}) {
        auto work = [bytes](RequestedMoves& first) { return first.throttle(bytes); };
        co_return co_await on(ShardIndex{0}, work);
    }
    using Seconds = std::chrono::duration<double>;
    const auto rate = static_cast<double>(std::max<int64_t>(limit, 1));
    const Instant now = runtime_.now();
    const double allowed = rate * Seconds(now - std::exchange(excess_at_, now)).count();
    // The time that copying itself takes counts towards the rate; a long pause does not.
    const double max_credit = rate * Seconds(kMaxThrottleCredit).count();
    excess_bytes_ = std::max(excess_bytes_ - allowed, -max_credit) + static_cast<double>(bytes);
    const Seconds wait = std::min<Seconds>(Seconds(excess_bytes_ / rate), kMaxThrottleWait);
    co_return wait < 1ms ? Duration() : std::chrono::duration_cast<Duration>(wait);
}

void RequestedMoves::move_caught_up(storage::Log& log, const std::string& log_dir) {
    runtime_.spawn(assign_and_permit(log.name(), key_of(log), log_dir));
}

bool RequestedMoves::is_kept_offline(const PartitionKey& key) const {
    const metadata::TopicPtr topic = metadata_.image().topic(key.topic_id);
    const metadata::Partition* const partition = topic ? topic->partition(key.index) : nullptr;
    return partition != nullptr && partition->directory_of(node_.id) == metadata::kLostDirectory;
}

/// Until the metadata says so, or nobody wants the move any more.
Task<> RequestedMoves::assign_and_permit(TopicPartition name,
                                         PartitionKey key,
                                         std::string log_dir) {
    const Gate::Pass inside = background_.enter();
    for (Backoff backoff(runtime_, kBackgroundBackoff); inside && !background_.is_closed();) {
        if (store_.moves_to(name) != log_dir) co_return;
        Status assigned;
        if (!is_kept_offline(key)) {
            auto assigning = controller_.assign_directories({{key, log_dir}});
            assigned = co_await std::move(assigning);
        }
        if (assigned) {
            store_.permit_swap(name);
            co_return;
        }
        log_.write(
            LogLevel::warning,
            fmt::format("the move of {}-{} to {} is waiting for the controller to record "
                        "the new directory: {}",
                        name.topic, name.partition.value(), log_dir, assigned.error().detail));
        const Status slept = co_await backoff.sleep();
        if (!slept) co_return;
    }
}

void RequestedMoves::move_ended(storage::Log& log, const std::string& log_dir, const Status& how) {
    const std::string name = fmt::format("{}-{}", log.name().topic, log.name().partition.value());
    if (how) {
        log_.write(LogLevel::info, fmt::format("{} has moved to {}", name, log_dir));
    } else {
        const bool wanted = how.error().code == ErrorCode::cancelled;
        log_.write(wanted ? LogLevel::info : LogLevel::error,
                   fmt::format("{} stays in {}: its move to {} was aborted: {}", name,
                               log.log_dir(), log_dir, how.error().detail));
    }
    runtime_.spawn(assign(key_of(log), name, log.log_dir()));
}

/// Where the log is now, whatever the move wanted.
Task<> RequestedMoves::assign(PartitionKey key, std::string name, std::string log_dir) {
    const Gate::Pass inside = background_.enter();
    if (!inside) co_return;
    auto telling = controller_.log_moved({key, log_dir});
    (void)co_await std::move(telling);
    // The repair may just be naming the directory from before the move.
    for (Backoff backoff(runtime_, kBackgroundBackoff); is_kept_offline(key);) {
        const Status slept = co_await backoff.sleep();
        replication::Partition* const partition = partitions_.find(key);
        if (!slept || background_.is_closed() || partition == nullptr) co_return;
        log_dir = partition->log().log_dir();
    }
    auto assigning = controller_.assign_directories({{key, log_dir}});
    const Status assigned = co_await std::move(assigning);
    if (assigned) co_return;
    log_.write(LogLevel::warning,
               fmt::format("failed to tell the controller that {} is in {}, so the cluster "
                           "metadata may name another log directory until this broker restarts: {}",
                           name, log_dir, assigned.error().detail));
}

}  // namespace ottla::broker
