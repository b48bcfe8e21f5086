// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/flusher.h"

#include <algorithm>
#include <vector>

#include "base/time_slice.h"

namespace ottla::storage {

namespace {

/// Then `note_work` is still to be called for it.
bool has_uncommitted(const LogFiles& log) {
    return !log.state().space().is_journal_stalled() &&
           log.state().marked_group() >
               log.state().directory().journal().progress().durable_through;
}

}  // namespace

Flusher::Flusher(DirectoryContext& home,
                 const LogRegistry<LogFiles>& logs,
                 CheckpointQueue& checkpoints)
    : home_(home), logs_(logs), checkpoints_(checkpoints), work_(home.runtime()) {}

void Flusher::start() {
    for (size_t i = 0; i < home_.settings().flush_lanes; ++i) home_.runtime().spawn(run());
}

void Flusher::press() {
    pressed_ = true;
    wake();
}

bool Flusher::is_pressed() const {
    if (pressed_) return true;
    const JournalUsage usage = home_.journal().usage();
    return usage.undone_bytes * 2 > home_.settings().chunk_budget_bytes || usage.wants_full_flush;
}

/// Every queued log is flushed once while this much is committed: just below what `is_pressed`.
uint64_t Flusher::round_bytes() const { return home_.settings().chunk_budget_bytes * 15 / 32; }

void Flusher::note_commit(size_t bytes) {
    piece_debt_ -= std::min(piece_debt_, bytes);
    const bool is_filling = home_.journal().usage().undone_bytes * 4 > round_bytes() * 3;
    credit_ = is_filling ? credit_ + bytes * queue_.size() : 0;
    if (credit_ >= round_bytes() || is_pressed()) wake();
}

void Flusher::flush_soon(LogFiles& log) {
    if (log.state().is_deleted() || std::exchange(log.lists().is_ready_, true)) return;
    ready_.push_back(log.state().identity().instance);
    wake();
}

/// Logs that get work at the same moment are spread over up to half a flush delay.
Instant Flusher::next_due_time() const {
    constexpr size_t kMinSlots = 512;
    const Duration delay = home_.settings().flush_delay;
    const Instant due = home_.runtime().now() + delay;
    if (queue_.empty()) return due;
    const auto slots = static_cast<int64_t>(std::max(kMinSlots, 2 * logs_.size()));
    return std::clamp(queue_.back().due + delay / slots, due, due + delay / 2);
}

void Flusher::note_work(LogFiles& log) {
    if (log.state().is_deleted()) return;
    const size_t piece = home_.settings().flush_piece_bytes;
    if (piece_debt_ < piece && !log.lists().is_ready_ &&
        log.state().flush().has_work(piece, log.state().ends().durable()) &&
        !yields_to_direct_write(log)) {
        piece_debt_ += piece * 3 / 4;
        flush_soon(log);
    }
    if (std::exchange(log.lists().is_queued_, true)) return;
    queue_.push_back({log.state().identity().instance, next_due_time()});
    // Else somebody sleeps until the front is due, which comes first.
    if (queue_.size() == 1) wake();
}

/// Who has waited long enough comes first, so that whole pieces of others hold nobody up.
std::optional<Flusher::Turn> Flusher::next_turn() {
    const bool due = !queue_.empty() && queue_.front().due <= home_.runtime().now();
    if (!due && !ready_.empty()) {
        const uint64_t instance = ready_.front();
        ready_.pop_front();
        return Turn{instance, Depth::pieces};
    }
    if (queue_.empty() || (!due && credit_ < round_bytes() && !is_pressed())) return std::nullopt;
    credit_ -= std::min(credit_, round_bytes());
    const uint64_t instance = queue_.front().instance;
    queue_.pop_front();
    return Turn{instance, Depth::everything};
}

Task<> Flusher::run() {
    const Gate::Pass pass = home_.gate().enter();
    TimeSlice slice(home_.runtime());
    while (pass && !home_.is_ending()) {
        if (queue_.empty() && ready_.empty()) {
            const Status woken = co_await work_.wait();
            if (!woken) co_return;
            continue;
        }
        // Where no log has anything to sync a checkpoint gives back nothing: files of one that is
        // being deleted or cleaned.
        if (home_.open_files().is_full() && checkpoints_.gives_files_back()) {
            checkpoints_.hurry();
            const Status synced = co_await home_.capacity_changed().wait();
            if (!synced) co_return;
            continue;
        }
        const std::optional<Turn> turn = next_turn();
        if (!turn) {
            auto sleep = home_.runtime().sleep_until(queue_.front().due);
            auto woken = work_.wait();
            co_await when_any(sleep, woken);
            continue;
        }
        const Status done = co_await flush_log(*turn);
        if (!done && done.error().code != ErrorCode::no_space) home_.fail_with(done.error());
        pressed_ = false;
        home_.capacity_changed().notify_all();
        if (slice.is_over()) co_await slice.yield();
    }
}

/// While a flush holds the lane, the log's next batches go through the journal and have to be flushed in turn. Under load
/// that would never end.
bool Flusher::yields_to_direct_write(LogFiles& log) const {
    return log.direct().expects_write() && (has_uncommitted(log) || !is_pressed());
}

Task<Status> Flusher::flush_log(Turn turn) {
    LogFiles* const log = logs_.find(turn.instance);
    if (log == nullptr) co_return Status();
    bool& waiting = turn.depth == Depth::pieces ? log->lists().is_ready_ : log->lists().is_queued_;
    waiting = false;
    // A log that is deleted meanwhile stays until everybody ahead of its deletion has had the lane.
    CO_TRY_STATUS(co_await log->queue().take());
    // Before and behind: a checkpoint that begins meanwhile counts the effects that are done, so it
    // has to sync them (it waits for the lane); what comes after is for the next one.
    log->folder().request_sync();
    const bool is_partial = turn.depth == Depth::pieces && !log->direct().needs_maintenance();
    const size_t least = is_partial ? home_.settings().flush_piece_bytes : 0;
    const bool may_yield = turn.depth != Depth::forced;
    Status done;
    while (done && log->queue().can_step(least) && !(may_yield && yields_to_direct_write(*log))) {
        done = co_await log->queue().step();
        if (may_yield && log->direct().can_open()) break;
    }
    if (done && log->direct().needs_maintenance()) done = co_await log->direct().maintain();
    log->folder().request_sync();
    log->queue().give_back();
    if (home_.open_files().is_crowded()) checkpoints_.hurry();
    const bool waits_for_commit = has_uncommitted(*log) && log->direct().expects_write();
    if (done && !waits_for_commit && log->queue().has_work()) note_work(*log);
    if (done) end_stall(*log);
    if (!done && done.error().code == ErrorCode::no_space) stall(*log, done.error());
    co_return done;
}

void Flusher::stall(LogFiles& log, const Error& why) {
    CHECK(why.code == ErrorCode::no_space, "any other error takes the directory offline");
    const LogState& state = log.state();
    if (state.is_deleted()) return;
    if (!std::exchange(log.lists().is_stalled_, true)) state.space().log_stalled();
    stalled_.push_back(state.identity().instance);
    state.space().refused(why);
}

void Flusher::end_stall(LogFiles& log) {
    if (std::exchange(log.lists().is_stalled_, false)) log.state().space().log_went_on();
}

void Flusher::retry_stalled() {
    for (const uint64_t instance : std::exchange(stalled_, {})) {
        if (LogFiles* const log = logs_.find(instance)) note_work(*log);
    }
}

}  // namespace ottla::storage
