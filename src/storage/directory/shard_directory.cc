// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/shard_directory.h"

#include <algorithm>

#include "base/prefetch.h"

namespace ottla::storage {

ShardDirectory::ShardDirectory(ShardResources shard,
                               ServedDirectory served,
                               uint64_t sharing,
                               CleanerPool& pool)
    : direct_writer_(context_, log_files_, flusher_),
      context_(std::move(shard), std::move(served), *this, direct_writer_),
      space_(context_, sharing),
      admission_(context_, space_),
      read_caches_(context_),
      checkpoints_(context_.runtime()),
      flusher_(context_, log_files_, checkpoints_),
      checkpointer_(context_, space_, log_files_, checkpoints_, flusher_, read_caches_.read_cache),
      upkeep_(*this, pool, sharing) {}

// Life.

Task<Status> ShardDirectory::open() {
    if (context_.served().failure) {
        context_.fail_with(*context_.served().failure);
        co_return Status();
    }
    const Status looked = co_await space_.look();
    if (!looked) context_.fail_with(looked.error());
    co_return Status();
}

Task<Status> ShardDirectory::begin_writing() {
    if (context_.error()) co_return std::unexpected(*context_.error());
    const Status opened = co_await context_.journal().open();
    const bool full = !opened && opened.error().code == ErrorCode::no_space;
    if (!opened && !full) co_return opened;
    if (context_.error()) co_return std::unexpected(*context_.error());
    if (opened) start_workers();
    if (full && !waits_for_space_) {
        give_up_on_journal();  // The other shards' journals begin all the same.
    } else if (full) {
        context_.runtime().spawn(begin_when_possible());
    }
    co_return Status();
}

void ShardDirectory::start_workers() {
    writing_ = true;
    checkpointer_.allow();
    flusher_.start();
    checkpointer_.start();
    upkeep_.start();
    space_.start();
}

/// Until then it is as full as one that fills up later.
Task<> ShardDirectory::begin_when_possible() {
    const Gate::Pass pass = context_.gate().enter();
    while (pass) {
        const bool goes_on = co_await context_.rest(context_.settings().disk_interval);
        if (!goes_on) co_return;
        const Status opened = co_await context_.journal().open();
        if (context_.error()) co_return;
        if (opened) {
            space_.journal_goes_on();
            start_workers();
            co_return;
        }
        if (opened.error().code != ErrorCode::no_space) {
            context_.fail_with(opened.error());
            co_return;
        }
    }
}

void ShardDirectory::stop_waiting_for_space() {
    waits_for_space_ = false;
    context_.journal().stop_waiting_for_space();
    if (!writing_ && space_.is_journal_stalled()) give_up_on_journal();
}

void ShardDirectory::give_up_on_journal() {
    context_.fail_with(
        {ErrorCode::no_space, context_.path() + ": not enough disk space for the journal"});
}

Task<Status> ShardDirectory::close() {
    stop_waiting_for_space();
    if (!writing_)
        context_.fail_with(
            {ErrorCode::no_space, context_.path() + ": the journal was never started"});
    Status done = co_await checkpointer_.checkpoint(true);
    // The workers end before their events and lanes do; an offline directory just lets go.
    auto closing = context_.gate().close();
    flusher_.wake();
    checkpoints_.hurry();
    context_.end_rests();
    context_.capacity_changed().notify_all();
    space_.wake();
    co_await std::move(closing);
    if (done) done = co_await checkpointer_.finish();
    if (!done) context_.fail_with(done.error());
    const Status journal_closed = co_await context_.close();
    if (done && !journal_closed) done = journal_closed;
    co_return done;
}

void ShardDirectory::on_failure(const Error& why) {
    writing_ = true;
    checkpointer_.allow();
    context_.journal().fail_with(why);
    for (const uint64_t instance : logs_.instances()) logs_.find(instance)->report_failure(why);
    if (context_.observer() != nullptr) context_.observer()->directory_failed(context_.path(), why);
    admission_.wake();
    flusher_.wake();
    context_.capacity_changed().notify_all();
    checkpoints_.hurry();
    context_.end_rests();
    space_.wake();
}

// Logs.

void ShardDirectory::add(LogInstance& log) {
    CHECK(&log.host() == this && !log.state().is_loading(),
          "a directory serves its own, loaded logs");
    logs_.add(log.state().identity().instance, log);
    log_files_.add(log.state().identity().instance, log.files());
    checkpointer_.catalogue_outdated();
}

void ShardDirectory::remove(LogInstance& log) {
    CHECK(log.state().is_deleted(), "the catalogue knows every log until it is deleted");
    logs_.remove(log.state().identity().instance);
    log_files_.remove(log.state().identity().instance);
    checkpointer_.catalogue_outdated();
    flusher_.end_stall(log.files());
}

// What its logs meet.

void ShardDirectory::on_pressure() {
    context_.journal().hurry(context_.journal().progress().newest_group);
    flusher_.press();
    if (context_.journal().usage().wants_checkpoint) checkpoints_.hurry();
    space_.note_pressure();
}

// The journal's news.

void ShardDirectory::entries_copied(std::span<const GroupMark> marks, bool is_synced) {
    for (const GroupMark& mark : marks) {
        LogInstance* log = logs_.find(mark.instance);
        if (log == nullptr) continue;
        const bool relaxed = log->state().config().durability == Durability::relaxed;
        if (is_synced || relaxed || context_.settings().faults.planted("relax-whole-group"))
            log->state().advance_durable(mark.end);
    }
}

void ShardDirectory::group_durable(const JournalGroup& group, size_t bytes, Duration took) {
    admission_.note_commit();
    context_.activity().add_commit(bytes, took);
    if (context_.observer() != nullptr) context_.observer()->journal_synced(bytes, took);
    checkpointer_.note_append();
    space_.journal_goes_on();
    const auto log_at = [&](size_t i) {
        return i < group.marks.size() ? logs_.find(group.marks[i].instance) : nullptr;
    };
    // By index: an observer may append, which marks a later group, never this one.
    for (size_t i = 0; i < group.marks.size(); ++i) {
        if (const LogInstance* later = log_at(i + 2)) prefetch(*later);
        LogInstance* log = log_at(i);
        if (log == nullptr) continue;
        log->state().advance_durable(group.marks[i].end);
        flusher_.note_work(log->files());
    }
    context_.capacity_changed().notify_all();
    flusher_.note_commit(group.end - group.begin);
    if (context_.journal().usage().wants_checkpoint) checkpoints_.hurry();
}

void ShardDirectory::chunk_evicted(uint64_t instance, const Chunk& chunk) {
    LogInstance* log = logs_.find(instance);
    if (log != nullptr) log->state().flush().forget_chunk(chunk);
}

/// Who waits for what is in doubt is told; it may become durable all the same, as after any error.
void ShardDirectory::journal_stalled(const Error& why, const std::set<uint64_t>& in_doubt) {
    space_.stall_journal(why);
    context_.capacity_changed().notify_all();
    for (const uint64_t instance : in_doubt) {
        if (const LogInstance* log = logs_.find(instance)) log->report_stall(why);
    }
}

}  // namespace ottla::storage
