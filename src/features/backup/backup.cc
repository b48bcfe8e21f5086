// SPDX-License-Identifier: Apache-2.0
#include "features/backup/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/background.h"
#include "base/settings/object_store.h"
#include "base/settings/remote_storage.h"
#include "base/time_slice.h"
#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "features/backup/metadata_backup.h"
#include "features/backup/ownership.h"
#include "features/backup/partition_backup.h"
#include "ottla/fan_out.h"
#include "ottla/log.h"
#include "ottla/metrics.h"
#include "remote/format/metadata_events.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::backup {

namespace {

constexpr size_t kParallelCopies = 3;
constexpr Duration kBackupWarningInterval = std::chrono::minutes(1);

/// Each has its own loop, so that the copy of a large topic does not delay committed offsets.
enum class CopyClass : uint8_t { none, offsets, topics };

CopyClass copy_class_of(const replication::Partition& partition) {
    const std::string& topic = partition.log_name().topic;
    if (topic == broker::kGroupTopic || topic == broker::kShareStateTopic)
        return CopyClass::offsets;
    if (topic == broker::kTransactionTopic || topic == remote::kMetadataTopic)
        return CopyClass::none;
    return partition.config().log.compacts ? CopyClass::topics : CopyClass::none;
}

/// While this stays the same, a verified copy needs no request to the store.
struct LogMark {
    uint32_t generation = 0;
    LeaderEpoch epoch;
    Offset start;
    Offset stable_end;
    uint64_t bytes = 0;
    bool operator==(const LogMark&) const = default;
};
using LogMarks = std::map<broker::PartitionKey, LogMark>;

class Backup final : public broker::Feature,
                     public broker::RemoteLogDescriber,
                     public Ownership::History {
public:
    Backup(const broker::Services& services, broker::RemoteLogs& remote_logs)
        : Feature(services),
          services_(services),
          remote_logs_(remote_logs),
          errors_(services.metrics.counter(
              "ottla_backup_errors_total",
              "Failed attempts to back up the metadata or a compacted partition.")),
          pending_(services.metrics.gauge(
              "ottla_backup_pending_partitions",
              "Compacted partitions that the current round of the backup has not copied yet.")),
          background_(runtime()) {
        if (runtime().shard().value() >= services.node.object_stores.size()) return;
        objects_ = services.node.object_stores[runtime().shard().value()];
        store_.emplace(runtime(), *objects_, 1);
        if (runtime().shard() == ShardIndex{0}) ownership_.emplace(services, *store_, *this);
        remote_logs.set_describer(*this);
    }

    void on_metadata(const metadata::MetadataImage& /*image*/) override {
        if (!store_ || background_.is_stopped() || std::exchange(has_started_, true)) return;
        if (ownership_) background_.spawn(back_up_metadata());
        background_.spawn(copy_logs(CopyClass::offsets));
        background_.spawn(copy_logs(CopyClass::topics));
    }

    Task<> resign() override {
        background_.stop();
        if (objects_ != nullptr) objects_->close();
        co_return;
    }

    Task<> stop() override {
        co_await resign();
        co_await background_.close();
    }

    Task<Status> check_owner() override {
        CO_TRY_STATUS(co_await generation());
        co_return Status();
    }

    Task<Status> describe(broker::PartitionKey key) override {
        CO_TRY(const uint32_t current, co_await generation());
        const replication::Partition* const partition = services_.partitions.find(key);
        if (partition == nullptr) co_return fail(ErrorCode::not_leader_or_follower);
        if (copy_class_of(*partition) != CopyClass::none) co_return Status();
        PartitionBackup backup(services_, *store_, key,
                               next_version(current, partition->leadership().epoch));
        co_return co_await backup.describe_segments(remote_logs_);
    }

    Task<Result<bool>> has_remote_metadata() override {
        for (uint32_t shard = 0; shard < router().count(); ++shard) {
            auto check = [](Backup& there) { return there.has_remote_metadata_here(); };
            Result<bool> found = co_await on(ShardIndex{shard}, check);
            if (!found || *found) co_return found;
        }
        co_return false;
    }

private:
    Task<Result<bool>> has_remote_metadata_here() {
        const metadata::TopicPtr topic = services_.metadata.image().topic(remote::kMetadataTopic);
        if (!topic) co_return fail(ErrorCode::would_block, "the node is starting");
        for (const auto& [index, ignored] : topic->partitions) {
            if (services_.partitions.is_opening({topic->id, index}))
                co_return fail(ErrorCode::would_block, "the node is starting");
            replication::Partition* const partition = services_.partitions.find({topic->id, index});
            if (partition != nullptr && partition->log().log_end() > Offset{0}) co_return true;
        }
        co_return false;
    }

    Task<Result<uint32_t>> generation() {
        return on(ShardIndex{0}, [](Backup& there) { return there.ownership_->check(); });
    }

    remote::BackupVersion next_version(uint32_t current, LeaderEpoch epoch) {
        return {current, static_cast<uint32_t>(epoch.value()), ++serial_};
    }

    void report(std::string_view what, const Error& error) {
        const ErrorCode code = error.code;
        if (code == ErrorCode::cancelled || code == ErrorCode::would_block ||
            code == ErrorCode::not_leader_or_follower)
            return;
        errors_.add();
        if (runtime().now() < next_warning_) return;
        next_warning_ = runtime().now() + kBackupWarningInterval;
        services_.log.write(LogLevel::warning,
                            fmt::format("failed to back up {} to the remote store, will retry: {}",
                                        what, error.detail));
    }

    Task<> back_up_metadata() {
        MetadataBackup backup(services_, *store_);
        while (!background_.is_stopped()) {
            if (is_first_broker(services_.metadata.image(), services_.node.id)) {
                const Status updated = co_await update_metadata(backup);
                if (!updated) report("the metadata", updated.error());
            } else {
                backup.forget();
            }
            (void)co_await background_.sleep_for(backup.pause());
        }
    }

    Task<Status> update_metadata(MetadataBackup& backup) {
        CO_TRY(const uint32_t current, co_await generation());
        co_return co_await backup.update(current);
    }

    Task<> copy_logs(CopyClass which) {
        LogMarks verified;
        while (!background_.is_stopped()) {
            const Result<uint32_t> current = co_await generation();
            if (current &&
                (which == CopyClass::offsets ||
                 services_.metadata.settings().flag(setting::kOttlaBackupCompactedEnable))) {
                const auto due = co_await find_changed(which, *current, verified);
                pending_.add(std::ssize(due));
                auto copy = [&](size_t i) {
                    return copy_log(due[i].first, due[i].second, verified);
                };
                (void)co_await fan_out(runtime(), due.size(), kParallelCopies, copy);
            }
            const Settings& settings = services_.metadata.settings();
            const NumberKey key = settings.is_set(setting::kOttlaBackupIntervalMs)
                                      ? setting::kOttlaBackupIntervalMs
                                      : setting::kRemoteLogManagerTaskIntervalMs;
            (void)co_await background_.sleep_for(
                std::chrono::milliseconds(std::min<int64_t>(settings.number(key), INT32_MAX)));
        }
    }

    /// Leaves in `verified` only the logs that have not changed.
    Task<std::vector<LogMarks::value_type>> find_changed(CopyClass which,
                                                         uint32_t current,
                                                         LogMarks& verified) {
        std::vector<LogMarks::value_type> changed;
        LogMarks before = std::exchange(verified, {});
        TimeSlice slice(runtime());
        const auto& all = services_.partitions.all();
        for (auto at = all.begin(); at != all.end();) {
            const broker::PartitionKey key = at->first;
            replication::Partition& partition = *at->second;
            const storage::Log& log = partition.log();
            if (copy_class_of(partition) == which && partition.replicas().is_leading() &&
                log.log_end() > Offset{0}) {
                const LogMark mark{current, partition.leadership().epoch, log.log_start(),
                                   log.last_stable_offset(), log.size_bytes()};
                auto known = before.extract(key);
                if (known && known.mapped() == mark) {
                    verified.insert(std::move(known));
                } else {
                    changed.emplace_back(key, mark);
                }
            }
            if (slice.is_over()) co_await slice.yield();
            at = all.upper_bound(key);
        }
        co_return changed;
    }

    Task<Status> copy_log(broker::PartitionKey key, LogMark mark, LogMarks& verified) {
        const Result<uint32_t> current = co_await generation();
        const metadata::TopicPtr topic = services_.metadata.image().topic(key.topic_id);
        if (current == mark.generation && topic && !background_.is_stopped()) {
            PartitionBackup backup(services_, *store_, key, next_version(*current, mark.epoch));
            const Result<bool> has_written = co_await backup.copy_records();
            if (!has_written)
                report(fmt::format("{}-{}", topic->name, key.index.value()), has_written.error());
            if (has_written && !*has_written) verified.emplace(key, mark);
        }
        pending_.add(-1);
        co_return Status();
    }

    const broker::Services services_;
    const broker::RemoteLogs& remote_logs_;
    Counter& errors_;
    Gauge& pending_;
    /// The control shard has no store.
    ObjectStore* objects_ = nullptr;
    std::optional<remote::BackupStore> store_;
    std::optional<Ownership> ownership_;
    uint64_t serial_ = 0;
    Instant next_warning_;
    bool has_started_ = false;
    Background background_;
};

}  // namespace

std::unique_ptr<broker::Feature> make_backup(const broker::Services& services,
                                             broker::RemoteLogs& remote_logs) {
    return std::make_unique<Backup>(services, remote_logs);
}

}  // namespace ottla::backup
