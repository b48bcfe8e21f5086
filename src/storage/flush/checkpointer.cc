// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/checkpointer.h"

#include <algorithm>
#include <span>

#include "base/time_slice.h"
#include "ottla/fan_out.h"
#include "storage/flush/catalogue_entry.h"
#include "storage/flush/interim_snapshots.h"
#include "storage/segment/catalogue.h"
#include "storage/segment/file_names.h"
#include "storage/segment/space_backoff.h"

namespace ottla::storage {
namespace {

/// Of a checkpoint or a clean stop: what each takes is a row of short waits for the I/O threads.
constexpr size_t kLogsAtOnce = 8;
/// About as long as the directory sync that a deletion waits for on a slow disk.
constexpr Duration kBlockedRetryInterval = std::chrono::milliseconds(5);

/// A start takes the files of a segment that ends below the recovery point at their word, so that point must not
/// pass a closed one that is not trimmed and indexed yet.
Offset end_of_first_unfinished(const SegmentList& segments) {
    for (size_t i = 0; i + 1 < segments.size(); ++i) {
        if (!segments[i]->indexes().is_finished()) return segments[i + 1]->base();
    }
    return Offset{INT64_MAX};
}

}  // namespace

Checkpointer::Checkpointer(DirectoryContext& home,
                           DirectorySpace& space,
                           const LogRegistry<LogFiles>& logs,
                           CheckpointQueue& queue,
                           Flusher& flusher,
                           ReadCache& read_cache)
    : home_(home),
      space_(space),
      logs_(logs),
      queue_(queue),
      flusher_(flusher),
      read_cache_(read_cache),
      turn_(home.runtime(), 1) {
    CHECK(turn_.try_take(1), "nobody makes a checkpoint before that is allowed");
}

void Checkpointer::allow() {
    if (!std::exchange(allowed_, true)) turn_.give_back(1);
}

void Checkpointer::start() { home_.runtime().spawn(run()); }

Task<> Checkpointer::run() {
    const Gate::Pass pass = home_.gate().enter();
    Journal& journal = home_.journal();
    Backoff backoff = space_backoff(home_.runtime(), home_.settings());
    while (pass && !home_.is_ending()) {
        auto sleep = home_.runtime().sleep_for(home_.settings().checkpoint_interval);
        auto hurry = queue_.urgent().wait();
        co_await when_any(sleep, hurry);
        if (home_.is_ending()) co_return;
        if (!appended_since_tick_ && queue_.empty()) journal.trim();
        read_cache_.drop_stale();
        appended_since_tick_ = false;
        const bool full = journal.usage().wants_full_flush;
        const uint64_t forgotten = forgotten_through_;
        const Status done = co_await checkpoint(full);
        if (!done && done.error().code != ErrorCode::no_space) home_.fail_with(done.error());
        // Whoever is pressed asks for the next one at once: not on a full disk.
        if (!done) (void)co_await home_.rest(backoff.next());
        if (done) backoff.reset();
        // Nor while a deletion, move or cleaning holds the journal back, which no checkpoint can change.
        if (done && forgotten == forgotten_through_ && journal.usage().wants_checkpoint)
            (void)co_await home_.rest(kBlockedRetryInterval, home_.capacity_changed());
        home_.capacity_changed().notify_all();
    }
}

Task<Status> Checkpointer::checkpoint(bool all) {
    if (home_.error()) co_return std::unexpected(*home_.error());
    CO_TRY_STATUS(co_await turn_.take(1));
    Journal& journal = home_.journal();
    Status flushed;
    if (all) flushed = co_await flush_all();
    Status done = flushed;
    if ((done || done.error().code == ErrorCode::no_space) && !home_.error()) {
        const uint64_t through = journal.progress().effects_done_through;
        // Whatever the journal forgets has to be in a catalogue, a deletion too.
        if (through != forgotten_through_) catalogue_outdated_ = true;
        done = co_await sync_dirty();
        if (done && catalogue_outdated_) done = co_await write_catalogue();
        const bool late = home_.settings().faults.planted("count-flushes-during-sync");
        if (done) done = release_journal(late ? journal.progress().effects_done_through : through);
    }
    if (!done && done.error().code == ErrorCode::no_space) {
        space_.refused(done.error());
    } else if (!done) {
        home_.fail_with(done.error());
    }
    turn_.give_back(1);
    if (done && home_.error()) done = std::unexpected(*home_.error());
    if (done && !flushed) done = flushed;
    co_return done;
}

Status Checkpointer::release_journal(uint64_t through) {
    TRY(Intact proof, home_.syncs().prove_intact());
    home_.journal().synced_through(through, std::move(proof));
    forgotten_through_ = through;
    return {};
}

Task<Status> Checkpointer::flush_all() {
    CHECK(turn_.free() == 0, "one checkpoint runs at a time");
    Journal& journal = home_.journal();
    CO_TRY_STATUS(co_await journal.wait_durable(journal.progress().newest_group));
    std::vector<uint64_t> instances;
    TimeSlice slice(home_.runtime());
    for (const uint64_t instance : logs_.instances()) {
        if (slice.is_over()) co_await slice.yield();
        if (logs_.find(instance) == nullptr) continue;
        const LogLane& lane = logs_.find(instance)->queue();
        if (lane.has_work() || lane.is_taken()) instances.push_back(instance);
    }
    Status all;
    const OpenFiles& open = home_.open_files();
    for (size_t done = 0; done < instances.size();) {
        if (open.is_crowded()) CO_TRY_STATUS(co_await sync_dirty());
        const size_t piece =
            std::min(std::max<size_t>(open.most() / 4, 1), instances.size() - done);
        auto each = [this, &instances, &all, done](size_t i) {
            return flush_one_of_all(instances[done + i], all);
        };
        auto flushing = fan_out(home_.runtime(), piece, home_.settings().flush_lanes, each);
        CO_TRY_STATUS(co_await std::move(flushing));
        done += piece;
    }
    co_return all;
}

/// A full disk keeps one log from being flushed, not the others.
Task<Status> Checkpointer::flush_one_of_all(uint64_t instance, Status& all) {
    const Status done = co_await flusher_.flush_now(instance);
    if (!done && done.error().code == ErrorCode::no_space) {
        all = done;
        co_return Status();
    }
    co_return done;
}

Task<Status> Checkpointer::sync_dirty() {
    CHECK(allowed_, "no checkpoint runs before the journals of the previous run are released");
    const std::vector<uint64_t> instances = queue_.begin_sync();
    TimeSlice slice(home_.runtime());
    for (const uint64_t instance : instances) {
        if (slice.is_over()) co_await slice.yield();
        LogFiles* const log = logs_.find(instance);
        if (log == nullptr) continue;
        log->folder().on_checkpoint();
        log->state().begin_checkpoint(end_of_first_unfinished(log->state().segments()));
    }
    const Status done = co_await sync_logs(instances);
    queue_.end_sync();
    if (!done) dirty_again(instances);
    catalogue_outdated_ = catalogue_outdated_ || !instances.empty();
    co_return done;
}

/// The next checkpoint writes what this one could not, though it finds their files synced.
void Checkpointer::dirty_again(const std::vector<uint64_t>& instances) {
    for (const uint64_t instance : instances) {
        LogFiles* const log = logs_.find(instance);
        if (log == nullptr) continue;
        log->folder().parent_changed();
        log->folder().request_sync();
    }
}

/// What one checkpoint found unsynced.
struct Checkpointer::Unsynced {
    size_t logs = 0;
    bool parent = false;
};

Task<Status> Checkpointer::sync_logs(std::vector<uint64_t> instances) {
    Unsynced found;
    Runtime& runtime = home_.runtime();
    DirectorySync& syncs = home_.syncs();
    auto prepare = [this, &instances, &found](size_t i) {
        return prepare_sync(instances[i], found);
    };
    auto preparing = fan_out(runtime, instances.size(), kLogsAtOnce, prepare);
    CO_TRY_STATUS(co_await std::move(preparing));
    // Of many logs the file system writes everything in one sweep. Then each file is only asked
    // whether its bytes arrived, without a way to the disk; a second sweep takes the names.
    // Under a backlog each sync of a file takes long, and its log cannot write directly meanwhile.
    const size_t max_logs = home_.settings().sync_all_above / (home_.has_backlog() ? 16 : 1);
    const bool sweep = found.logs > max_logs && space_.syncs_all_at_once();
    if (sweep) CO_TRY_STATUS(co_await syncs.sync_tree(home_.path()));
    // A planted bug believes the sweep.
    if (!sweep || !home_.settings().faults.planted("believe-sync-all")) {
        const SyncBy by = sweep ? SyncBy::syncfs : SyncBy::each;
        auto sync = [this, &instances, by](size_t i) { return sync_log(instances[i], by); };
        auto syncing = fan_out(runtime, instances.size(), kLogsAtOnce, sync);
        CO_TRY_STATUS(co_await std::move(syncing));
    }
    if (sweep) {
        CO_TRY_STATUS(co_await syncs.sync_tree(home_.path()));
    } else if (found.parent) {
        CO_TRY_STATUS(co_await syncs.sync_folder(home_.path()));
    }
    if (home_.error()) co_return std::unexpected(*home_.error());
    TimeSlice slice(runtime);
    for (const uint64_t instance : instances) {
        LogFiles* const log = logs_.find(instance);
        if (log != nullptr) log->state().end_checkpoint();
        if (slice.is_over()) co_await slice.yield();
    }
    co_return Status();
}

Task<Status> Checkpointer::prepare_sync(uint64_t instance, Unsynced& found) {
    LogFiles* const log = logs_.find(instance);
    if (log == nullptr) co_return Status();
    CO_TRY_STATUS(co_await log->queue().take());
    if (log->folder().take_parent_changed()) found.parent = true;
    found.logs += log->folder().has_unsynced() ? 1 : 0;
    const Status written = co_await log->folder().write_small_files();
    log->folder().begin_syncfs();
    log->queue().give_back();
    co_return written;
}

Task<Status> Checkpointer::sync_log(uint64_t instance, SyncBy by) {
    LogFiles* const log = logs_.find(instance);
    // The holder of the queue may be in a sync of its own, whose files no longer count as unsynced.
    if (log == nullptr || (!log->folder().has_unsynced() && !log->queue().is_taken()))
        co_return Status();
    CO_TRY_STATUS(co_await log->queue().take());
    const Status synced = co_await log->sync(by);
    log->queue().give_back();
    co_return synced;
}

/// What the journal may forget after this checkpoint. It may be younger than that, so it must not
/// be seen before the journal has all that it says.
Task<Status> Checkpointer::write_catalogue() {
    catalogue_outdated_ = false;
    const Uuid& directory = home_.served().directory_id;
    CatalogueWriter writer(directory, home_.journal().progress().journal_id);
    TimeSlice slice(home_.runtime());
    InterimSnapshots snapshots;
    for (const uint64_t instance : logs_.instances()) {
        LogFiles* const log = logs_.find(instance);
        if (log == nullptr) continue;
        const bool took_snapshot = !home_.is_ending() && snapshots.plan(log->state());
        writer.add(catalogue_entry(log->state()));
        if (slice.is_over() || took_snapshot) co_await slice.yield();
    }
    Buffer bytes = writer.finish();
    const bool durable = co_await space_.becomes_durable(home_.journal().progress().newest_group);
    if (!durable) {  // A full disk.
        Result<Buffer> basic = co_await basic_catalogue();
        if (!basic) catalogue_outdated_ = true;
        CO_TRY(bytes, std::move(basic));
    }
    if (home_.error()) co_return std::unexpected(*home_.error());
    const ShardIndex shard = home_.runtime().shard();
    const std::string path = StateLocation::guard(home_.path()).path(catalogue_file_name(shard));
    const Status written = co_await home_.syncs().replace_file(path, bytes);
    if (!written) catalogue_outdated_ = true;
    if (!written || !durable) co_return written;
    co_return co_await snapshots.write(logs_);
}

/// Without pictures it is true whatever the journal loses, unless that is the restart of a log.
Task<Result<Buffer>> Checkpointer::basic_catalogue() const {
    TimeSlice slice(home_.runtime());
    CatalogueWriter writer(home_.served().directory_id, home_.journal().progress().journal_id);
    for (const uint64_t instance : logs_.instances()) {
        if (slice.is_over()) co_await slice.yield();
        if (logs_.find(instance) == nullptr) continue;
        const LogFiles& log = *logs_.find(instance);
        if (log.state().ends().start() > log.state().ends().durable())
            co_return fail(ErrorCode::no_space, home_.path() + ": the journal lacks disk space");
        CatalogueEntry entry = basic_catalogue_entry(log.state());
        // The file of the leader epochs says less than the batches, which have to be walked.
        entry.snapshot_lost = log.state().epochs().is_file_due();
        writer.add(entry);
    }
    co_return writer.finish();
}

// Clean stop.

Task<Status> Checkpointer::finish() {
    // What a crash leaves of the last snapshots has to be known.
    for (const uint64_t instance : logs_.instances())
        logs_.find(instance)->state().snapshots().expect_last();
    CO_TRY_STATUS(co_await write_catalogue());
    CO_TRY_STATUS(co_await finish_logs());
    co_return co_await write_catalogue();
}

/// In pieces, and those that left many open files dirty are synced before the next one opens more.
Task<Status> Checkpointer::finish_logs() {
    const std::vector<uint64_t> all = logs_.instances();
    const OpenFiles& open = home_.open_files();
    const size_t piece = std::max<size_t>(open.most() / 4, 1);
    std::vector<uint64_t> finished;
    for (size_t done = 0; done < all.size(); done += piece) {
        const std::span<const uint64_t> next =
            std::span(all).subspan(done, std::min(piece, all.size() - done));
        auto finish = [this, next](size_t i) { return finish_log(next[i]); };
        auto finishing = fan_out(home_.runtime(), next.size(), kLogsAtOnce, finish);
        CO_TRY_STATUS(co_await std::move(finishing));
        finished.insert(finished.end(), next.begin(), next.end());
        const bool last = done + piece >= all.size();
        if (!last && !open.is_crowded()) continue;
        CO_TRY_STATUS(co_await sync_logs(std::exchange(finished, {})));
    }
    co_return Status();
}

Task<Status> Checkpointer::finish_log(uint64_t instance) {
    LogFiles* const log = logs_.find(instance);
    if (log == nullptr) co_return Status();
    CO_TRY_STATUS(co_await log->queue().finish());
    log->state().begin_checkpoint();
    co_return Status();
}

}  // namespace ottla::storage
