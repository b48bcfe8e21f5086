// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/shard_directory.h"

#include <algorithm>

#include "base/prefetch.h"
#include "storage/log/log_parts.h"

namespace ottla::storage {

ShardDirectory::ShardDirectory(Ports ports,
                               ServedDirectory served,
                               const StorageSettings& settings,
                               uint64_t sharing,
                               StoreObserver* observer,
                               IndexCache& index_cache,
                               std::shared_ptr<ProducerBudget> producer_budget)
    : ports_(ports),
      served_(std::move(served)),
      settings_(settings),
      observer_(observer),
      direct_writer_(*this),
      journal_(ports.runtime,
               ports.files,
               {served_.path, served_.directory_id},
               settings_,
               *this,
               direct_writer_),
      read_ahead_(*this),
      open_files_(settings.open_files),
      index_cache_(index_cache),
      producer_budget_(std::move(producer_budget)),
      read_buffers_(ports.runtime, static_cast<int64_t>(settings.cold_read_bytes)),
      shedding_(ports.runtime),
      room_changed_(ports.runtime),
      leaving_(ports.runtime),
      gate_(ports.runtime),
      flusher_(*this),
      checkpointer_(*this),
      space_(*this, sharing),
      upkeep_(make_upkeep(*this)) {
    ports.files.observe(*this);
}

void ShardDirectory::on_shortage() {
    if (shedding_.inside() == 0) runtime().spawn(shed_files());
}

Task<> ShardDirectory::shed_files() {
    const Gate::Pass pass = shedding_.enter();
    if (!pass) co_return;
    const Status shed = co_await open_files_.shed(runtime());
    if (!shed) fail_with(shed.error());
}

// Life.

Task<Status> ShardDirectory::open() {
    if (served_.failure) {
        fail_with(*served_.failure);
        co_return Status();
    }
    const Status looked = co_await space_.look();
    if (!looked) fail_with(looked.error());
    co_return Status();
}

Task<Status> ShardDirectory::begin_writing() {
    if (error_) co_return std::unexpected(*error_);
    const Status opened = co_await journal_.open();
    const bool full = !opened && opened.error().code == ErrorCode::no_space;
    if (!opened && !full) co_return opened;
    if (error_) co_return std::unexpected(*error_);
    if (opened) start_workers();
    if (full && !patient_) {
        give_up_on_journal();  // The other shards' journals begin all the same.
    } else if (full) {
        journal_stalled(opened.error());
        runtime().spawn(begin_when_possible());
    }
    co_return Status();
}

void ShardDirectory::start_workers() {
    writing_ = true;
    checkpointer_.allow();
    flusher_.start();
    checkpointer_.start();
    upkeep_->start();
    space_.start();
}

/// Until then it is as full as one that fills up later.
Task<> ShardDirectory::begin_when_possible() {
    const Gate::Pass pass = gate_.enter();
    while (pass) {
        const bool goes_on = co_await rest(settings_.disk_interval);
        if (!goes_on) co_return;
        const Status opened = co_await journal_.open();
        if (error_) co_return;
        if (opened) {
            space_.journal_goes_on();
            start_workers();
            co_return;
        }
        if (opened.error().code != ErrorCode::no_space) {
            fail_with(opened.error());
            co_return;
        }
        journal_stalled(opened.error());
    }
}

void ShardDirectory::stop_waiting_for_space() {
    patient_ = false;
    journal_.stop_waiting_for_space();
    if (!writing_ && space_.is_journal_stalled()) give_up_on_journal();
}

void ShardDirectory::give_up_on_journal() {
    fail_with({ErrorCode::no_space, served_.path + ": not enough disk space for the journal"});
}

Task<Status> ShardDirectory::close() {
    stop_waiting_for_space();
    if (!writing_)
        fail_with({ErrorCode::no_space, served_.path + ": the journal was never started"});
    Status done = co_await checkpointer_.checkpoint(true);
    // The workers end before their events and lanes do; an offline directory just lets go.
    auto closing = gate_.close();
    flusher_.wake();
    checkpointer_.hurry();
    leaving_.notify_all();
    room_changed_.notify_all();
    space_.wake();
    co_await std::move(closing);
    if (done) done = co_await checkpointer_.finish();
    if (!done) fail_with(done.error());
    const Status journal_closed = co_await journal_.close();
    co_await shedding_.close();
    open_files_.close_idle();
    if (done && !journal_closed) done = journal_closed;
    co_return done;
}

void ShardDirectory::fail_with(const Error& why) {
    if (error_) return;
    error_ = Error{ErrorCode::kafka_storage_error, why.detail};
    writing_ = true;
    checkpointer_.allow();
    journal_.fail_with(*error_);
    for (auto& [instance, log] : logs_) {
        if (log->observer != nullptr) log->observer->log_failed(*log->self, *error_);
    }
    if (observer_ != nullptr) observer_->directory_failed(served_.path, *error_);
    flusher_.wake();
    room_changed_.notify_all();
    checkpointer_.hurry();
    leaving_.notify_all();
    space_.wake();
}

Task<bool> ShardDirectory::rest(Duration span) {
    if (is_ending()) co_return false;
    auto sleep = runtime().sleep_for(span);
    auto leaving = leaving_.wait();
    co_await when_any(sleep, leaving);
    co_return !is_ending();
}

Task<bool> ShardDirectory::rest(Duration span, Event& sooner) {
    if (is_ending()) co_return false;
    auto sleep = runtime().sleep_for(span);
    auto leaving = leaving_.wait();
    auto early = sooner.wait();
    co_await when_any(sleep, leaving, early);
    co_return !is_ending();
}

// Logs.

void ShardDirectory::add(LogParts& log) {
    const bool is_new = logs_.emplace(log.identity.instance, &log).second;
    CHECK(is_new, "no two logs have one instance");
    checkpointer_.catalogue_outdated();
}

void ShardDirectory::remove(LogParts& log) {
    checkpointer_.catalogue_outdated();
    found_.erase(log.identity.instance);
    logs_.erase(log.identity.instance);
    space_.goes_on(log);
}

LogParts* ShardDirectory::find(uint64_t instance) const {
    return found_.find(logs_, instance, instance);
}

std::vector<uint64_t> ShardDirectory::instances() const {
    std::vector<uint64_t> all;
    all.reserve(logs_.size());
    for (const auto& [instance, log] : logs_) all.push_back(instance);
    return all;
}

// What its logs meet.

void ShardDirectory::note_pressure() {
    flusher_.press();
    if (journal_.wants_checkpoint()) checkpointer_.hurry();
    space_.note_pressure();
}

Task<bool> ShardDirectory::becomes_durable(uint64_t group) {
    while (journal_.durable_through() < group && !error_) {
        if (space_.is_journal_stalled()) co_return false;
        const Status woken = co_await room_changed_.wait();
        if (!woken) co_return false;
    }
    co_return !error_;
}

void ShardDirectory::found_no_direct() {
    if (!std::exchange(takes_direct_, false)) return;
    if (observer_ != nullptr) observer_->directory_is_buffered(served_.path);
}

void ShardDirectory::report_retention(const std::string& what) {
    if (observer_ != nullptr) observer_->retention_took(what);
}

void ShardDirectory::report(const Damage& damage) {
    switch (damage.kind) {
        case Damage::Kind::batch: ++damage_counts_.batches; break;
        case Damage::Kind::index: ++damage_counts_.indexes; break;
        case Damage::Kind::state: ++damage_counts_.states; break;
        case Damage::Kind::file: ++damage_counts_.files; break;
    }
    if (observer_ != nullptr) observer_->damage_found(damage);
}

// The journal's news.

bool ShardDirectory::acts_when_written(const JournalGroup& group) const {
    return std::ranges::any_of(group.marks, [this](const GroupMark& mark) {
        const LogParts* log = find(mark.instance);
        return log != nullptr && log->config.durability == Durability::relaxed;
    });
}

void ShardDirectory::group_written(const JournalGroup& group) {
    for (const GroupMark& mark : group.marks) {
        LogParts* log = find(mark.instance);
        if (log == nullptr) continue;
        const bool relaxed = log->config.durability == Durability::relaxed;
        if (relaxed || settings_.faults.relax_whole_group) log->advance_durable(mark.end);
    }
}

void ShardDirectory::group_durable(const JournalGroup& group) {
    checkpointer_.note_append();
    space_.journal_goes_on();
    const auto log_at = [&](size_t i) {
        return i < group.marks.size() ? find(group.marks[i].instance) : nullptr;
    };
    // By index: an observer may append, which marks a later group, never this one.
    for (size_t i = 0; i < group.marks.size(); ++i) {
        if (const LogParts* later = log_at(i + 2)) prefetch(*later);
        LogParts* log = log_at(i);
        if (log == nullptr) continue;
        log->advance_durable(group.marks[i].end);
        flusher_.note_work(*log);
    }
    room_changed_.notify_all();
    flusher_.note_commit(group.end - group.begin);
    if (journal_.wants_checkpoint()) checkpointer_.hurry();
}

void ShardDirectory::chunk_evicted(uint64_t instance, const Chunk& chunk) {
    LogParts* log = find(instance);
    if (log != nullptr) log->flush.forget_chunk(chunk);
}

/// Who waits for what is in doubt is told; it may become durable all the same, as after any error.
void ShardDirectory::journal_stalled(const Error& why) {
    space_.stall_journal(why);
    room_changed_.notify_all();
    for (const uint64_t instance : journal_.in_doubt()) {
        LogParts* log = find(instance);
        if (log == nullptr || log->observer == nullptr) continue;
        log->observer->log_stalled(*log->self, why);
    }
}

}  // namespace ottla::storage
