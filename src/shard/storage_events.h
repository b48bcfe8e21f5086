// SPDX-License-Identifier: Apache-2.0
// StorageEvents: turns what one shard's log store reports into log lines and metrics, and passes it on.
// Damage and full disks go to replication; a failed directory goes to every shard and to the node.
#pragma once

#include <string>

#include "ottla/metrics.h"
#include "shard/services.h"
#include "shard/shard_router.h"
#include "storage/directory/log_store.h"

namespace ottla::broker {

/// Called on the control shard when a log directory of this node is offline, perhaps more than once.
class DirectoryWatcher {
public:
    virtual void directory_lost(const std::string& log_dir, const Error& why) = 0;

protected:
    ~DirectoryWatcher() = default;
};

class StorageEvents final : public Sharded,
                            public storage::StoreObserver,
                            private ShortageObserver {
public:
    /// `background`: closed when the shard stops.
    StorageEvents(const Services& services, Gate& background);
    /// Before the runtimes run.
    void connect(DirectoryWatcher& watcher) { watcher_ = &watcher; }
    /// From now on each shard saves what it can: one that has no space does not stop the others.
    void stop_spreading_failures() { spreads_failures_ = false; }

    void directory_failed(const std::string& log_dir, const Error& why) override;
    void directory_full(const std::string& log_dir, const Error& why) override;
    void directory_has_space(const std::string& log_dir) override;
    void damage_found(const storage::Damage& damage) override;
    void journal_synced(size_t bytes, Duration took) override;
    void wrote_direct(size_t bytes) override;
    void retention_took(const std::string& what) override;
    void retention_blocked(const std::string& what) override;
    void blocked_logs_changed(int64_t delta) override { blocked_logs_.add(delta); }
    void log_cleaned(const std::string& what, uint64_t removed_bytes) override;
    void cleaning_failed(const std::string& what) override;
    void uncleanable_logs_changed(int64_t delta) override { uncleanable_logs_.add(delta); }
    void indexes_take(size_t bytes) override { index_bytes_.set(static_cast<int64_t>(bytes)); }
    void producer_state_resized(size_t bytes) override;
    void producer_dropped() override;

private:
    void on_shortage() override;
    Task<> spread_failure(std::string log_dir, Error why);
    Task<Status> take_offline(std::string log_dir, Error why);

    Logger& log_;
    LimitLog& limits_;
    PartitionTable& partitions_;
    storage::LogStore& store_;
    Gate& background_;
    DirectoryWatcher* watcher_ = nullptr;
    Counter& damaged_batches_;
    Counter& damaged_indexes_;
    Counter& damaged_states_;
    Counter& unreadable_files_;
    Gauge& index_bytes_;
    Gauge& producer_bytes_;
    Histogram& journal_syncs_;
    Counter& journal_bytes_;
    Counter& direct_bytes_;
    Counter& cleanings_;
    Counter& cleaned_bytes_;
    Counter& cleaning_failures_;
    Gauge& uncleanable_logs_;
    Gauge& blocked_logs_;
    bool spreads_failures_ = true;
};

}  // namespace ottla::broker
