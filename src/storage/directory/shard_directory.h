// SPDX-License-Identifier: Apache-2.0
// ShardDirectory: one log directory as one shard writes it: the logs there, their journal, and what
// works behind it.
//
//   journal       journal.h           group commit; tells here what became durable
//   direct writer direct_writer.h     large batches of a group -> segment files, instead of the journal
//   flusher       flusher.h           journal memory -> segment files
//   checkpointer  checkpointer.h      syncs files and lets the journal start behind them
//   space         directory_space.h   whether the disk has room, and who waits for it
//   upkeep        upkeep.h            retention, cleaner, scrubber
//
// Life: open (logs can be loaded and read, appends wait in memory), begin_writing, close.
// Invariant: at the first error of the disk the directory is offline for good: its logs fail,
// everything here stops, and nothing in doubt is acknowledged. A full disk is no such error.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/lookup_cache.h"
#include "ottla/ports.h"
#include "ottla/sync.h"
#include "records/codec.h"
#include "storage/directory/log_store.h"
#include "storage/disk/directory_space.h"
#include "storage/flush/checkpointer.h"
#include "storage/flush/direct_writer.h"
#include "storage/flush/flusher.h"
#include "storage/journal/journal.h"
#include "storage/log/upkeep.h"
#include "storage/read/log_damage.h"
#include "storage/read/read_ahead.h"
#include "storage/read/verified_ranges.h"
#include "storage/segment/index_cache.h"
#include "storage/segment/open_files.h"

namespace ottla::storage {

class ShardDirectory final : public JournalListener, private ShortageObserver {
public:
    ShardDirectory(Ports ports,
                   ServedDirectory served,
                   const StorageSettings& settings,
                   uint64_t sharing,
                   StoreObserver* observer,
                   IndexCache& index_cache,
                   std::shared_ptr<ProducerBudget> producer_budget);

    /// Logs can be opened, read and appended to, but nothing becomes durable or reaches a file.
    /// A directory that has failed at startup is offline from here on.
    Task<Status> open();
    /// The journal begins, and everything that works in the background; on a full disk once there
    /// is space.
    Task<Status> begin_writing();
    /// The process is about to stop: whoever waits for the journal to find space is told that it
    /// did not. The directory is offline then, and the next start replays.
    void stop_waiting_for_space();
    /// Flushes, finishes and syncs every log, removes the journal. The logs stay for their owner to
    /// drop. A disk without space for that is an error: the next start replays.
    Task<Status> close();

    [[nodiscard]] Runtime& runtime() const { return ports_.runtime; }
    [[nodiscard]] FileSystem& files() const { return ports_.files; }
    [[nodiscard]] const StorageSettings& settings() const { return settings_; }
    [[nodiscard]] const std::string& path() const { return served_.path; }
    [[nodiscard]] const Uuid& generation_id() const { return served_.generation_id; }
    [[nodiscard]] const Uuid& directory_id() const { return served_.directory_id; }
    [[nodiscard]] bool was_never_online() const { return served_.failure.has_value(); }
    [[nodiscard]] StoreObserver* observer() const { return observer_; }

    [[nodiscard]] Journal& journal() { return journal_; }
    [[nodiscard]] DirectWriter& direct_writer() { return direct_writer_; }
    [[nodiscard]] ReadAhead& read_ahead() { return read_ahead_; }
    [[nodiscard]] VerifiedRanges& verified_ranges() { return verified_ranges_; }
    [[nodiscard]] Flusher& flusher() { return flusher_; }
    [[nodiscard]] Checkpointer& checkpointer() { return checkpointer_; }
    [[nodiscard]] DirectorySpace& space() { return space_; }
    [[nodiscard]] Upkeep& upkeep() { return *upkeep_; }
    [[nodiscard]] Codecs& codecs() { return codecs_; }
    [[nodiscard]] OpenFiles& open_files() { return open_files_; }
    [[nodiscard]] IndexCache& index_cache() const { return index_cache_; }
    [[nodiscard]] const std::shared_ptr<ProducerBudget>& producer_budget() const {
        return producer_budget_;
    }
    /// StorageSettings::cold_read_bytes. Its holders wait for nothing but the disk.
    [[nodiscard]] Budget& read_buffers() { return read_buffers_; }

    // Its logs, by instance.
    uint64_t new_instance() { return runtime().random(); }
    void add(LogParts& log);
    void remove(LogParts& log);
    [[nodiscard]] LogParts* find(uint64_t instance) const;
    [[nodiscard]] std::vector<uint64_t> instances() const;
    [[nodiscard]] size_t log_count() const { return logs_.size(); }

    /// Why it is offline.
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    void fail_with(const Error& why);
    /// Whatever works here holds a pass of it.
    [[nodiscard]] Gate& gate() { return gate_; }
    /// It closes or has failed: whoever works here ends.
    [[nodiscard]] bool is_ending() const { return error_ || gate_.is_closed(); }
    /// Sleeps; false when it is ending.
    Task<bool> rest(Duration span);
    /// ... no longer than until `sooner`.
    Task<bool> rest(Duration span, Event& sooner);

    /// Something became durable, was flushed or synced, or the disk was looked at.
    [[nodiscard]] Event& room_changed() { return room_changed_; }
    /// An append found no room: flush and checkpoint now.
    void note_pressure();
    /// Waits for it. False when the disk has no space for it, or the directory is offline.
    Task<bool> becomes_durable(uint64_t group);
    /// Until a file did not take them.
    [[nodiscard]] bool writes_direct() const { return settings_.direct_flush && takes_direct_; }
    [[nodiscard]] bool takes_direct() const { return takes_direct_; }
    void found_no_direct();

    /// Damage was found: counted, and the observer told.
    void report(const Damage& damage);
    [[nodiscard]] const DamageCounts& damage_counts() const { return damage_counts_; }
    void report_retention(const std::string& what);

    // From the journal.
    [[nodiscard]] bool acts_when_written(const JournalGroup& group) const override;
    void group_written(const JournalGroup& group) override;
    void group_durable(const JournalGroup& group) override;
    void group_took(size_t bytes, Duration took) override {
        if (observer_ != nullptr) observer_->journal_synced(bytes, took);
    }
    void chunk_evicted(uint64_t instance, const Chunk& chunk) override;
    void journal_failed(const Error& why) override { fail_with(why); }
    void journal_stalled(const Error& why) override;

private:
    void on_shortage() override;
    Task<> shed_files();
    void start_workers();
    Task<> begin_when_possible();
    void give_up_on_journal();

    Ports ports_;
    const ServedDirectory served_;
    const StorageSettings& settings_;
    StoreObserver* observer_;
    DirectWriter direct_writer_;
    Journal journal_;
    ReadAhead read_ahead_;
    VerifiedRanges verified_ranges_;
    Codecs codecs_;
    OpenFiles open_files_;
    IndexCache& index_cache_;
    const std::shared_ptr<ProducerBudget> producer_budget_;
    Budget read_buffers_;
    /// Stays open longer than `gate_`, because closing needs descriptors too.
    Gate shedding_;
    std::map<uint64_t, LogParts*> logs_;
    mutable LookupCache<uint64_t, LogParts> found_;
    std::optional<Error> error_;
    DamageCounts damage_counts_;
    /// The journal has begun, or never will.
    bool writing_ = false;
    bool takes_direct_ = true;
    /// Waits for space as long as that takes; not while the process stops.
    bool patient_ = true;
    Event room_changed_;
    Event leaving_;
    Gate gate_;
    Flusher flusher_;
    Checkpointer checkpointer_;
    DirectorySpace space_;
    std::unique_ptr<Upkeep> upkeep_;
};

}  // namespace ottla::storage
