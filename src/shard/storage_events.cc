// SPDX-License-Identifier: Apache-2.0
#include "shard/storage_events.h"

#include <fmt/format.h>

#include "ottla/log.h"
#include "shard/limit_log.h"
#include "shard/partition_table.h"

namespace ottla::broker {

StorageEvents::StorageEvents(const Services& services, Gate& background)
    : Sharded(services.router),
      log_(services.log),
      limits_(services.limits),
      partitions_(services.partitions),
      store_(services.store),
      background_(background),
      damaged_batches_(
          services.metrics.counter("ottla_storage_damaged_batches_total",
                                   "Corrupt ranges found in segments; their records cannot be read "
                                   "from this replica.")),
      damaged_indexes_(services.metrics.counter("ottla_storage_damaged_indexes_total",
                                                "Corrupt index files found and rebuilt.")),
      damaged_states_(services.metrics.counter("ottla_storage_damaged_states_total",
                                               "Corrupt snapshots and checkpoints found.")),
      unreadable_files_(services.metrics.counter("ottla_storage_unreadable_files_total",
                                                 "Segments that cannot be read at all.")),
      index_bytes_(services.metrics.gauge("ottla_storage_index_bytes",
                                          "Memory used by the indexes of closed segments.")),
      producer_bytes_(services.metrics.gauge("ottla_producer_state_bytes",
                                             "Memory used by the state of idempotent producers.")),
      journal_syncs_(services.metrics.histogram("ottla_journal_sync_duration_seconds",
                                                "Time to write and sync one journal commit.")),
      journal_bytes_(
          services.metrics.counter("ottla_journal_bytes_total", "Bytes written to journals.")),
      direct_bytes_(services.metrics.counter(
          "ottla_direct_write_bytes_total",
          "Bytes that went straight to segments instead of through a journal.")),
      cleanings_(services.metrics.counter("ottla_log_cleaner_runs_total",
                                          "Completed compactions of a partition.")),
      cleaned_bytes_(services.metrics.counter("ottla_log_cleaner_removed_bytes_total",
                                              "Bytes that completed compactions removed.")),
      cleaning_failures_(
          services.metrics.counter("ottla_log_cleaner_failures_total", "Compactions that failed.")),
      uncleanable_logs_(services.metrics.gauge("ottla_log_cleaner_uncleanable_partitions",
                                               "Partitions whose last compaction failed.")),
      blocked_logs_(services.metrics.gauge(
          "ottla_retention_blocked_partitions",
          "Partitions whose retention waits for a timestamp in the future.")) {
    services.ports.files.observe(*this);
}

/// Every shard is told of the same shortage.
void StorageEvents::on_shortage() {
    if (runtime().shard() == ShardIndex{0}) limits_.reached(Limit::file_resources);
}

void StorageEvents::producer_state_resized(size_t bytes) {
    producer_bytes_.set(static_cast<int64_t>(bytes));
}

void StorageEvents::producer_dropped() {
    limits_.reached(Limit::producer_state, store_.settings().producer_state_bytes);
}

void StorageEvents::directory_failed(const std::string& log_dir, const Error& why) {
    log_.write(LogLevel::error,
               fmt::format("log directory {} is offline: {}", log_dir, why.detail));
    if (spreads_failures_) runtime().spawn(spread_failure(log_dir, why));
}

void StorageEvents::directory_full(const std::string& log_dir, const Error& why) {
    partitions_.replica_events().set_directory_full(log_dir, true);
    log_.write(LogLevel::error, fmt::format("shard {} rejects writes until disk space is freed: {}",
                                            runtime().shard().value(), why.detail));
}

void StorageEvents::directory_has_space(const std::string& log_dir) {
    partitions_.replica_events().set_directory_full(log_dir, false);
    log_.write(LogLevel::info, fmt::format("shard {} resumed writing to {}: disk space is "
                                           "available again",
                                           runtime().shard().value(), log_dir));
}

void StorageEvents::damage_found(const storage::Damage& damage) {
    switch (damage.kind) {
        case storage::Damage::Kind::batch: damaged_batches_.add(); break;
        case storage::Damage::Kind::index: damaged_indexes_.add(); break;
        case storage::Damage::Kind::state: damaged_states_.add(); break;
        case storage::Damage::Kind::file: unreadable_files_.add(); break;
    }
    const bool lost =
        damage.kind == storage::Damage::Kind::batch || damage.kind == storage::Damage::Kind::file;
    log_.write(lost ? LogLevel::error : LogLevel::warning, "corruption detected: " + damage.what);
    if (!lost) return;
    partitions_.replica_events().segment_damaged(damage.path,
                                                 damage.kind == storage::Damage::Kind::file);
}

void StorageEvents::wrote_direct(size_t bytes) { direct_bytes_.add(bytes); }

void StorageEvents::journal_synced(size_t bytes, Duration took) {
    journal_syncs_.observe(took);
    journal_bytes_.add(bytes);
}

void StorageEvents::retention_took(const std::string& what) {
    log_.write(LogLevel::info, "retention: " + what);
}

void StorageEvents::retention_blocked(const std::string& what) {
    log_.write(LogLevel::warning, "retention: " + what);
}

void StorageEvents::log_cleaned(const std::string& what, uint64_t removed_bytes) {
    cleanings_.add();
    cleaned_bytes_.add(removed_bytes);
    log_.write(LogLevel::info, "log cleaner: " + what);
}

void StorageEvents::cleaning_failed(const std::string& what) {
    cleaning_failures_.add();
    log_.write(LogLevel::warning, "log cleaner: " + what);
}

Task<> StorageEvents::spread_failure(std::string log_dir, Error why) {
    const Gate::Pass inside = background_.enter();
    if (!inside) co_return;
    for (uint32_t index = 0; index < router().count_with_control(); ++index) {
        auto work = [log_dir, why](StorageEvents& there) {
            return there.take_offline(log_dir, why);
        };
        auto calling = on(ShardIndex{index}, std::move(work));
        (void)co_await std::move(calling);
    }
}

Task<Status> StorageEvents::take_offline(std::string log_dir, Error why) {
    if (runtime().shard().value() < router().count()) store_.take_offline(log_dir, why);
    if (runtime().shard() == router().control()) watcher_->directory_lost(log_dir, why);
    co_return Status();
}

}  // namespace ottla::broker
