// SPDX-License-Identifier: Apache-2.0
#include "coordinator/replicated_machine.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/time_slice.h"
#include "coordinator/state_records.h"
#include "coordinator/worker_steps.h"

namespace ottla::coordinator {

namespace {

/// Of the log, replayed in one step.
constexpr size_t kPieceBytes = 256UZ * 1024;
/// A read that fails for less than this may be waiting for a move or a repair.
constexpr Duration kMaxReadRetryTime = std::chrono::seconds(10);

Error not_coordinator() {
    return {ErrorCode::not_coordinator, "this broker is not the coordinator for the partition"};
}

/// The log itself is at fault: reading it once more would say the same.
bool is_final(ErrorCode code) {
    return code == ErrorCode::malformed || code == ErrorCode::unsupported_version ||
           code == ErrorCode::corrupt || code == ErrorCode::corrupt_message ||
           code == ErrorCode::invalid_record;
}

}  // namespace

ReplicatedMachine::ReplicatedMachine(Runtime& runtime,
                                     Machine& machine,
                                     StateLog& log,
                                     Codecs& codecs,
                                     Logger& logger,
                                     MachineTerms terms)
    : runtime_(runtime),
      machine_(machine),
      log_(log),
      codecs_(codecs),
      logger_(logger),
      terms_(std::move(terms)),
      turn_(runtime, 1),
      appended_(runtime),
      rearm_(runtime),
      resigned_(runtime),
      gate_(runtime) {}

void ReplicatedMachine::log(LogLevel level, std::string_view what) {
    logger_.write(level, fmt::format("coordinator {} (epoch {}): {}", terms_.name,
                                     terms_.epoch.value(), what));
}

void ReplicatedMachine::AnswerOp::start() {
    if (outcome) {
        complete_inline();
    } else {
        begin(home_);
    }
}

void ReplicatedMachine::cancel(Op& op) noexcept { forget(static_cast<AnswerOp&>(op).ticket); }

void ReplicatedMachine::forget(Ticket ticket) {
    answer(ticket, fail(ErrorCode::cancelled, "the request was abandoned by its caller"));
}

void ReplicatedMachine::answer(Ticket ticket, Result<Answer> outcome) {
    const auto found = waiting_.find(ticket);
    if (found == waiting_.end()) return;  // Its client is gone.
    AnswerOp& op = *found->second;
    waiting_.erase(found);
    op.outcome.emplace(std::move(outcome));
    if (op.phase() == Op::Phase::pending) runtime_.ready(op);
}

Status ReplicatedMachine::check_serving() const {
    if (phase_ == Phase::serving) return {};
    if (phase_ == Phase::loading) {
        return fail(ErrorCode::coordinator_load_in_progress,
                    "the coordinator is still loading its log");
    }
    if (load_failure()) {
        return fail(ErrorCode::not_coordinator,
                    "the coordinator cannot load its log; see `ottla cluster health`");
    }
    return std::unexpected(not_coordinator());
}

std::optional<LoadFailure> ReplicatedMachine::load_failure() const {
    const bool is_stuck =
        phase_ == Phase::loading && runtime_.now() - failing_since_ >= kMaxReadRetryTime;
    return phase_ == Phase::failed || is_stuck ? load_error_ : std::nullopt;
}

Task<Result<Answer>> ReplicatedMachine::serve(Ticket ticket, Input& input) {
    const Gate::Pass inside = gate_.enter();
    CO_TRY_STATUS(check_serving());
    AnswerOp answered(*this);
    answered.ticket = ticket;
    const bool is_first = waiting_.emplace(ticket, &answered).second;
    CHECK(is_first, "a ticket names one request");
    auto taking = take_input(ticket, input);
    const bool is_taken = co_await std::move(taking);
    if (!is_taken) answer(ticket, std::unexpected(not_coordinator()));
    co_return co_await answered;
}

Task<> ReplicatedMachine::pause() {
    while (must_pause()) (void)co_await runtime_.sleep_until(terms_.pacer->resume_at());
}

void ReplicatedMachine::charge_since(Instant began) {
    if (terms_.pacer != nullptr) terms_.pacer->charge(runtime_.now(), began, precise_now(runtime_));
}

Task<bool> ReplicatedMachine::take_input(Ticket ticket, Input& input) {
    const Gate::Pass inside = gate_.enter();
    if (!inside) co_return false;
    (void)co_await turn_.take(1);
    if (must_pause()) co_await pause();
    const bool serves = phase_ == Phase::serving;
    if (serves) {
        Effects effects;
        const Instant began = precise_now(runtime_);
        input.run(ticket, {moment(), effects});
        charge_since(began);
        auto performing = perform(std::move(effects));
        co_await std::move(performing);
    }
    turn_.give_back(1);
    co_return serves;
}

Task<> ReplicatedMachine::perform(Effects effects) {
    WorkerSteps* const worker = WorkerSteps::active_in(machine_);
    if (worker != nullptr) co_await worker->decide({moment(), effects});
    while (true) {
        for (const std::string& note : effects.notes) log(LogLevel::info, note);
        for (Reply& reply : effects.replies) release(std::move(reply));
        Effects more;
        TimeSlice slice(runtime_);
        for (Write& write : effects.writes) {
            if (slice.is_over()) co_await slice.yield();
            const Instant began = precise_now(runtime_);
            auto appending = append(std::move(write), more);
            co_await std::move(appending);
            charge_since(began);
        }
        if (more.notes.empty() && more.replies.empty() && more.writes.empty()) break;
        effects = std::move(more);
        if (must_pause()) co_await pause();
    }
    if (worker != nullptr) worker->finish();
    if (machine_.next_deadline() < armed_) rearm_.notify_all();
}

void ReplicatedMachine::release(Reply reply) {
    if (reply.after <= log_.committed_end(terms_.epoch)) {
        answer(reply.ticket, std::move(reply.answer));
        return;
    }
    // Everything is committed in order: it leaves with what was appended last.
    const Offset end = pending_.empty() ? reply.after : std::max(reply.after, pending_.back().end);
    Pending& waits = pending_.emplace_back();
    waits.end = end;
    waits.deadline = runtime_.now() + terms_.commit_timeout;
    waits.replies.push_back(std::move(reply));
    appended_.notify_all();
}

Task<> ReplicatedMachine::append(Write write, Effects& more) {
    auto appending = write.marker ? append_marker(*write.marker) : append_records(write);
    const Result<Offset> end = co_await std::move(appending);
    if (!end) {
        log(LogLevel::warning,
            fmt::format("failed to write {}: {}",
                        write.marker ? "a transaction marker"
                                     : fmt::format("{} records", write.records.size()),
                        end.error().detail));
        for (Reply& reply : write.replies) answer(reply.ticket, std::unexpected(end.error()));
        if (write.id != 0) {
            machine_.written(write.id, std::unexpected(end.error()), {moment(), more});
        }
        if (write.next) write.next->run(std::unexpected(end.error()), {moment(), more});
        co_return;
    }
    if (write.next) {
        auto follow = [&, now = moment()] { write.next->run(Status(), {now, more}); };
        if (WorkerSteps* const worker = WorkerSteps::active_in(machine_)) {
            co_await worker->run(follow);
        } else {
            follow();
        }
    }
    if (terms_.faults.planted("tell-before-committed")) {
        for (Reply& reply : write.replies) answer(reply.ticket, std::move(reply.answer));
        if (write.id != 0) machine_.written(write.id, Status(), {moment(), more});
        co_return;
    }
    pending_.push_back(
        {*end, runtime_.now() + terms_.commit_timeout, write.id, std::move(write.replies)});
    appended_.notify_all();
}

Task<Result<Offset>> ReplicatedMachine::append_records(const Write& write) {
    const size_t count = write.records.size();
    Offset end{0};
    for (size_t first = 0; first < count;) {
        if (first != 0) co_await runtime_.yield();
        const size_t max_bytes = std::min(log_.max_batch_bytes(), kPieceBytes);
        const size_t last = write.atomic ? count : batch_end(write.records, first, max_bytes);
        auto appending = append_batch(write, first, last);
        CO_TRY(const Offset base, co_await std::move(appending));
        end = base + static_cast<int64_t>(last - first);
        first = last;
    }
    co_return end;
}

Task<Result<Offset>> ReplicatedMachine::append_marker(const TransactionMarker& marker) {
    Result<Offset> at = log_.append_marker(terms_.epoch, marker);
    while (!at && at.error().code == ErrorCode::would_block) {
        auto waiting = log_.wait_for_room();
        co_await std::move(waiting);
        at = log_.append_marker(terms_.epoch, marker);
    }
    if (!at) co_return at;
    machine_.end_transaction({*at, marker.producer}, marker.end.committed);
    co_return *at + 1;
}

Task<Result<Offset>> ReplicatedMachine::append_batch(const Write& write,
                                                     size_t first,
                                                     size_t last) {
    const std::span records(write.records.data() + first, last - first);
    const WallTime now = runtime_.wall_time();
    CO_TRY(const Buffer batch, build_batch(records, write, now, codecs_, terms_.codec));
    Result<Offset> base = log_.append(terms_.epoch, batch);
    while (!base && base.error().code == ErrorCode::would_block) {
        auto waiting = log_.wait_for_room();
        co_await std::move(waiting);
        base = log_.append(terms_.epoch, batch);
    }
    if (!base || write.id != 0) co_return base;
    auto replay = [&] {
        for (size_t i = 0; i < records.size(); ++i) {
            const RecordPlace place{*base + static_cast<int64_t>(i), write.transaction, now};
            const Status replayed = machine_.replay(place, records[i]);
            CHECK(replayed.has_value(), "a machine reads what it wrote");
        }
    };
    if (WorkerSteps* const worker = WorkerSteps::active_in(machine_)) {
        co_await worker->run(replay);
    } else {
        replay();
    }
    co_return base;
}

void ReplicatedMachine::start() { runtime_.spawn(run()); }

void ReplicatedMachine::resign() {
    if (phase_ == Phase::resigned) return;
    phase_ = Phase::resigned;
    while (!waiting_.empty()) {
        answer(waiting_.begin()->first, std::unexpected(not_coordinator()));
    }
    pending_.clear();
    appended_.notify_all();
    rearm_.notify_all();
    resigned_.notify_all();
}

Task<> ReplicatedMachine::run() {
    const Gate::Pass inside = gate_.enter();
    // What `tell` brings meanwhile comes behind the log.
    (void)co_await turn_.take(1);
    const Instant began = runtime_.now();
    auto loading = load();
    const Status loaded = co_await std::move(loading);
    if (phase_ == Phase::loading && loaded) {
        phase_ = Phase::serving;
        const auto took = runtime_.now() - began;
        log(LogLevel::debug,
            fmt::format("loaded up to offset {} in {} ms", log_.log_end().value(),
                        std::chrono::duration_cast<std::chrono::milliseconds>(took).count()));
        runtime_.spawn(commit_loop());
        runtime_.spawn(deadline_loop());
        Effects effects;
        machine_.loaded({moment(), effects});
        auto performing = perform(std::move(effects));
        co_await std::move(performing);
    } else if (phase_ == Phase::loading) {
        phase_ = Phase::failed;
        const bool leads_no_more = loaded.error().code == ErrorCode::not_leader_or_follower;
        log(leads_no_more ? LogLevel::debug : LogLevel::error,
            fmt::format("failed to load the log ({}); its groups or transactions are unavailable "
                        "until that is repaired: see \"A coordinator cannot load\" in RECOVERY.md",
                        loaded.error().detail));
    }
    turn_.give_back(1);
}

Task<Status> ReplicatedMachine::load() {
    Offset next = log_.log_start();
    Offset end = next;
    for (Backoff backoff(runtime_, kBackgroundBackoff); phase_ == Phase::loading;) {
        // A replica that is removed has the end 0, and its coordinator resigns only a moment later.
        end = std::max(end, log_.log_end());
        if (next >= end) co_return Status();
        auto reading = load_piece(next);
        Result<Offset> read = co_await std::move(reading);
        if (!read && is_final(read.error().code)) co_return std::unexpected(read.error());
        if (!read) {
            log(LogLevel::warning, fmt::format("failed to read at offset {}, retrying: {}",
                                               next.value(), read.error().detail));
            co_await backoff.sleep_unless(resigned_);
            continue;
        }
        if (*read == next) {
            // The rest is not committed yet, or compaction took it.
            if (log_.committed_end(terms_.epoch) >= end) co_return Status();
            auto waiting = log_.wait_committed(terms_.epoch, end, kNever);
            const Status committed = co_await std::move(waiting);
            if (!committed && log_.committed_end(terms_.epoch) < end) co_return committed;
        }
        next = *read;
        co_await runtime_.yield();
    }
    co_return Status();
}

Task<Result<Offset>> ReplicatedMachine::load_piece(Offset from) {
    const Offset first = from;
    Result<Buffer> piece = co_await log_.read(from, kPieceBytes);
    // A read fails with this code only if no other in-sync replica has the batch.
    const auto is_corrupt = [&piece] { return !piece && piece.error().code == ErrorCode::corrupt; };
    while (phase_ == Phase::loading && is_corrupt() && terms_.skippable.contains(first)) {
        from = from + 1;
        co_await runtime_.yield();
        piece = co_await log_.read(from, kPieceBytes);
    }
    if (phase_ != Phase::loading) co_return from;
    MalformedRecords malformed{terms_.skippable};
    if (is_corrupt()) malformed.failed_at = from;
    if (from != first) {
        malformed.skipped.push_back(
            fmt::format("the data at offsets [{}, {}) is corrupt", first.value(), from.value()));
    }
    const Result<Offset> next = piece ? replay_batches(*piece, from, machine_, codecs_, malformed)
                                      : std::unexpected(piece.error());
    for (const std::string& what : malformed.skipped)
        log(LogLevel::warning, what + "; it is skipped because of ottla.coordinator.skip.records");
    if (!load_error_) failing_since_ = runtime_.now();
    load_error_.reset();
    // A broker that has lost the partition learns that from the metadata, perhaps much later.
    if (!next && next.error().code != ErrorCode::not_leader_or_follower) {
        load_error_ = LoadFailure{malformed.failed_at.value_or(from), next.error().detail,
                                  malformed.failed_at.has_value()};
    }
    co_return next;
}

Task<> ReplicatedMachine::commit_loop() {
    const Gate::Pass inside = gate_.enter();
    while (phase_ == Phase::serving) {
        if (pending_.empty()) {
            (void)co_await appended_.wait();
            continue;
        }
        const Offset end = pending_.front().end;
        auto waiting = log_.wait_committed(terms_.epoch, end, pending_.front().deadline);
        Status outcome = co_await std::move(waiting);
        if (phase_ != Phase::serving) break;
        const Offset committed = log_.committed_end(terms_.epoch);
        // An ISR that shrank meanwhile is no reason to doubt what is committed.
        if (committed >= end) outcome = Status();
        std::vector<Pending> done;
        do {
            done.push_back(std::move(pending_.front()));
            pending_.pop_front();
        } while (outcome && !pending_.empty() && pending_.front().end <= committed);
        auto completing = complete(std::move(done), std::move(outcome));
        co_await std::move(completing);
    }
}

Task<> ReplicatedMachine::complete(std::vector<Pending> done, Status outcome) {
    bool concerns_machine = false;
    for (Pending& one : done) {
        for (Reply& reply : one.replies) {
            if (outcome) {
                answer(reply.ticket, std::move(reply.answer));
            } else {
                answer(reply.ticket, std::unexpected(outcome.error()));
            }
        }
        concerns_machine = concerns_machine || one.write != 0;
    }
    if (!concerns_machine) co_return;
    (void)co_await turn_.take(1);
    if (phase_ == Phase::serving) {
        Effects effects;
        for (const Pending& one : done) {
            if (one.write != 0) machine_.written(one.write, outcome, {moment(), effects});
        }
        auto performing = perform(std::move(effects));
        co_await std::move(performing);
    }
    turn_.give_back(1);
}

Task<> ReplicatedMachine::deadline_loop() {
    const Gate::Pass inside = gate_.enter();
    while (phase_ == Phase::serving) {
        armed_ = machine_.next_deadline();
        if (armed_ > runtime_.now()) {
            auto sleep = runtime_.sleep_until(armed_);
            auto earlier = rearm_.wait();
            (void)co_await when_any(sleep, earlier);
            continue;
        }
        (void)co_await turn_.take(1);
        if (must_pause()) co_await pause();
        if (phase_ == Phase::serving) {
            Effects effects;
            const Instant began = precise_now(runtime_);
            machine_.expire({moment(), effects});
            charge_since(began);
            auto performing = perform(std::move(effects));
            co_await std::move(performing);
        }
        turn_.give_back(1);
    }
}

}  // namespace ottla::coordinator
