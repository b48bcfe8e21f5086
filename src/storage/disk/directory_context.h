// SPDX-License-Identifier: Apache-2.0
// DirectoryContext: one log directory as one shard uses it: whether it is online, its journal, and the caches that its logs
// share. It knows no log and no worker; what concerns those goes to its listener.
//
// Invariant: at the first error of the disk the directory is offline for good, and nothing in doubt is acknowledged. A full
// disk is no such error.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "ottla/ports.h"
#include "ottla/sync.h"
#include "records/codec.h"
#include "storage/disk/store_observer.h"
#include "storage/journal/disk_activity.h"
#include "storage/journal/journal.h"
#include "storage/segment/open_files.h"

namespace ottla::storage {

/// What all directories of a shard have in common.
struct ShardResources {
    Ports ports;
    const StorageSettings& settings;
    StoreObserver* observer;
    IndexCache& index_cache;
    std::shared_ptr<ProducerBudget> producer_budget;
    SharedWriters& shared_writers;
};

class DirectoryListener : public JournalListener {
public:
    virtual void on_failure(const Error& why) = 0;
    /// An append has found no capacity: flushes and checkpoints should not wait.
    virtual void on_pressure() = 0;
    /// The free space was measured again.
    virtual void on_space_measured() = 0;
    /// A segment was finished, or has replaced others.
    virtual void on_segment_finished(uint64_t instance, Offset base) = 0;

protected:
    ~DirectoryListener() = default;
};

class DirectoryContext final : private ShortageObserver, private DirectorySync::Listener {
public:
    DirectoryContext(ShardResources shard,
                     ServedDirectory served,
                     DirectoryListener& listener,
                     DirectWrites& direct_writes);
    /// After the gate is closed: closes the journal and the files.
    Task<Status> close();

    [[nodiscard]] Runtime& runtime() const { return shard_.ports.runtime; }
    [[nodiscard]] FileSystem& files() const { return shard_.ports.files; }
    [[nodiscard]] const StorageSettings& settings() const { return shard_.settings; }
    [[nodiscard]] StoreObserver* observer() const { return shard_.observer; }
    [[nodiscard]] IndexCache& index_cache() const { return shard_.index_cache; }
    [[nodiscard]] const std::shared_ptr<ProducerBudget>& producer_budget() const {
        return shard_.producer_budget;
    }
    [[nodiscard]] const ServedDirectory& served() const { return served_; }
    [[nodiscard]] const std::string& path() const { return served_.path; }
    [[nodiscard]] DirectoryListener& listener() const { return listener_; }
    /// A sync that fails takes the directory offline.
    [[nodiscard]] DirectorySync& syncs() { return syncs_; }
    [[nodiscard]] Journal& journal() { return journal_; }
    [[nodiscard]] bool has_backlog() const {
        return journal_.planner().has_backlog(runtime().now());
    }
    [[nodiscard]] Codecs& codecs() { return codecs_; }
    [[nodiscard]] OpenFiles& open_files() { return open_files_; }
    /// All bulk reads and writes are counted here, so that they are not taken for a slow disk.
    [[nodiscard]] DiskActivity& activity() { return activity_; }

    /// Why it is offline.
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    void fail_with(const Error& why);
    /// Every background task holds a pass.
    [[nodiscard]] Gate& gate() { return gate_; }
    [[nodiscard]] bool is_ending() const { return error_ || gate_.is_closed(); }
    /// Sleeps, at most until `sooner` or `end_rests`. False if the directory is ending.
    Task<bool> rest(Duration span);
    Task<bool> rest(Duration span, Event& sooner);
    void end_rests() { leaving_.notify_all(); }
    /// Something became durable, was flushed or synced, or the free space was measured.
    [[nodiscard]] Event& capacity_changed() { return capacity_changed_; }

    /// Syncs the directory's entries as they are now. Callers that come during one sync share the next.
    Task<Status> sync_entries();

    void report(const Damage& damage);
    [[nodiscard]] const DamageCounts& damage_counts() const { return damage_counts_; }

private:
    void on_sync_failure(const Error& why) override { fail_with(why); }
    void on_shortage() override;
    Task<> shed_files();

    const ShardResources shard_;
    const ServedDirectory served_;
    DirectoryListener& listener_;
    DirectorySync syncs_;
    Journal journal_;
    Codecs codecs_;
    OpenFiles open_files_;
    std::optional<Error> error_;
    DamageCounts damage_counts_;
    DiskActivity activity_;
    uint64_t syncs_started_ = 0;
    uint64_t syncs_ended_ = 0;
    Event sync_ended_;
    Event capacity_changed_;
    Event leaving_;
    Gate gate_;
    /// Stays open longer than `gate_`, because closing needs descriptors too.
    Gate shedding_;
};

}  // namespace ottla::storage
