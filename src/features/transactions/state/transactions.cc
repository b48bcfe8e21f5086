// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/state/transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "base/printable.h"
#include "ottla/check.h"

namespace ottla::coordinator {

namespace {

using std::chrono::milliseconds;
using enum TransactionState;

/// What the finisher gets at once: as many as fill a batch of the log when they are complete.
constexpr size_t kEndingsAtOnce = 1000;
/// Two-phase commit (KIP-939): the transaction manager decides, however long it takes.
constexpr int32_t kNoTimeout = std::numeric_limits<int32_t>::max();

/// It judges this coordinator's decision, not the state before it, which another one may have written.
void check_transition(const Transaction* before, const Transaction& next) {
    if (before == nullptr) {
        CHECK(next.is(empty), "a transactional id starts without a transaction");
        return;
    }
    CHECK(!before->is_ending(), "a decision stands until its markers are written");
    CHECK(!next.is(prepare_commit) || before->is(ongoing), "only an open transaction commits");
    if (!before->is(ongoing)) return;
    CHECK(next.is(ongoing) || next.is_ending(), "an open transaction ends only by a decision");
    CHECK(next.producer.id == before->producer.id && next.producer.epoch >= before->producer.epoch,
          "the markers of a transaction have its producer id, and no older epoch");
    CHECK(!next.is_ending() || next.partitions == before->partitions,
          "every partition of a transaction gets a marker");
}

}  // namespace

const KnownTransaction* Transactions::known(const std::string& id) const {
    const auto found = known_.find(id);
    return found == known_.end() ? nullptr : &found->second.known;
}

const Transaction* Transactions::find(const std::string& id) const {
    const KnownTransaction* found = known(id);
    return found == nullptr ? nullptr : &found->transaction;
}

size_t Transactions::memory_bytes() const {
    size_t bytes = 0;
    for (const auto& [id, entry] : known_) bytes += map_entry_bytes<Entry>(id);
    return bytes;
}

void Transactions::answer(Ticket ticket, const InitAsk& ask, Duration patience, Turn turn) {
    const size_t growth = known_.contains(ask.id) ? 0 : map_entry_bytes<Entry>(ask.id);
    if (!admits(growth, StateBudget::Growth::other, turn.moment.now)) {
        return turn.effects.reply(ticket,
                                  TransactionAnswer{.error = ErrorCode::coordinator_not_available});
    }
    act(ticket, ask.id, decide(known(ask.id), ask, settings_.version, turn.moment.wall), patience,
        turn);
}

void Transactions::answer(Ticket ticket, const AddAsk& ask, Duration patience, Turn turn) {
    Decision decision = decide(known(ask.id), ask, turn.moment.wall);
    if (decision.answer.error == ErrorCode::none && !ask.verifies) {
        KnownTransaction& entry = known_.at(ask.id).known;
        const bool begins = !entry.transaction.is(ongoing);
        entry.connected = begins ? ask.connected : std::max(entry.connected, ask.connected);
    }
    act(ticket, ask.id, std::move(decision), patience, turn);
}

void Transactions::answer(Ticket ticket, const EndAsk& ask, Duration patience, Turn turn) {
    act(ticket, ask.id, decide(known(ask.id), ask, turn.moment.wall), patience, turn);
}

void Transactions::act(
    Ticket ticket, const std::string& id, Decision decision, Duration patience, Turn turn) {
    if (decision.is_busy && patience > Duration::zero()) {
        deadlines_.set({id, ticket}, turn.moment.now + patience);
        return;
    }
    if (decision.next) {
        write(id, std::move(decision), ticket, turn);
        return;
    }
    const auto found = known_.find(id);
    const Offset depends_on = found == known_.end() ? Offset{0} : found->second.end;
    turn.effects.reply(ticket, std::move(decision.answer), depends_on);
}

void Transactions::write(const std::string& id,
                         Decision decision,
                         std::optional<Ticket> ticket,
                         Turn turn) {
    const Transaction& next = *decision.next;
    const Transaction* before = find(id);
    check_transition(before, next);
    const bool begins = next.is(ongoing) && !before->is(ongoing);
    if (begins && next.timeout_ms != kNoTimeout) {
        deadlines_.set({id, {}}, turn.moment.now + milliseconds(next.timeout_ms));
    }
    continued_.reset();
    if (next.is(empty)) continued_ = {id, next.producer, decision.continues};
    Write write;
    write.records.push_back(transaction_record(id, next, settings_.version));
    if (ticket) write.replies.push_back({*ticket, Answer::of(std::move(decision.answer)), {}});
    if (next.is_ending() && finisher_) {
        // It hears of it when the decision can no longer be lost, and asks again.
        write.replies.push_back({*finisher_, Answer::of(std::vector<EndingTransaction>()), {}});
        finisher_.reset();
    }
    turn.effects.writes.push_back(std::move(write));
}

void Transactions::next_endings(Ticket ticket, uint64_t after, Turn turn) {
    std::vector<EndingTransaction> found;
    Offset decided{0};
    for (auto at = endings_.upper_bound(after); at != endings_.end(); ++at) {
        const Entry& entry = known_.at(at->second);
        const Transaction& ending = entry.known.transaction;
        CHECK(ending.is_ending(), "markers are written only for a decision");
        found.push_back({at->first, at->second, ending.producer, ending.is(prepare_commit),
                         ending.client_version, ending.partitions});
        decided = std::max(decided, entry.end);
        if (found.size() == kEndingsAtOnce) break;
    }
    if (found.empty()) {
        finisher_ = ticket;
    } else {
        turn.effects.reply(ticket, std::move(found), decided);
    }
}

void Transactions::finished(Ticket ticket, const std::vector<uint64_t>& orders, Turn turn) {
    Write write{.atomic = false};
    for (const uint64_t order : orders) {
        const auto found = endings_.find(order);
        if (found == endings_.end()) continue;
        const std::string& id = found->second;
        const Transaction& ending = known_.at(id).known.transaction;
        CHECK(ending.is_ending(), "only a decided transaction completes");
        write.records.push_back(
            transaction_record(id, complete(ending, turn.moment.wall), settings_.version));
        release_waiting(id, turn);
    }
    const size_t count = write.records.size();
    if (count == 0) {
        turn.effects.reply(ticket, count, end_);
        return;
    }
    write.replies.push_back({ticket, Answer::of(count), {}});
    turn.effects.writes.push_back(std::move(write));
}

/// They ask again behind what is being written now.
void Transactions::release_waiting(const std::string& id, Turn turn) {
    const DueKey first{id, Ticket{1}};
    deadlines_.cancel_while(first, [&](const DueKey& key) {
        if (key.id != id) return false;
        turn.effects.reply(key.waiting, TransactionAnswer{.again = true});
        return true;
    });
}

void Transactions::loaded(Turn turn) {
    const Moment& moment = turn.moment;
    cleanup_.begin_at(moment.now + milliseconds(settings_.expiration_interval_ms));
    for (const auto& [id, entry] : known_) {
        const Transaction& open = entry.known.transaction;
        if (!open.is(ongoing) || open.timeout_ms == kNoTimeout) continue;
        const int64_t left = open.started.value() + open.timeout_ms - moment.wall.value();
        const int64_t most = std::max(open.timeout_ms, 0);
        deadlines_.set({id, {}}, moment.now + milliseconds(std::clamp<int64_t>(left, 0, most)));
    }
}

void Transactions::expire(Turn turn) {
    while (const auto due = deadlines_.take_due(turn.moment.now)) {
        if (due->waiting == Ticket{}) {
            abort_overdue(due->id, turn);
        } else {
            turn.effects.reply(due->waiting,
                               TransactionAnswer{.error = ErrorCode::concurrent_transactions});
        }
    }
    forget_unused(turn);
}

void Transactions::abort_overdue(const std::string& id, Turn turn) {
    const Transaction* open = find(id);
    if (open == nullptr || !open->is(ongoing)) return;
    turn.effects.notes.push_back(fmt::format(
        "aborting the transaction of {} (producer {}, epoch {}): it was open for longer than its "
        "transaction.timeout.ms of {} ms",
        in_quotes(id), open->producer.id.value(), open->producer.epoch.value(), open->timeout_ms));
    if (timeouts_ != nullptr) timeouts_->add();
    Decision decision;
    decision.next = abort_by_coordinator(*open, settings_.version, turn.moment.wall);
    write(id, std::move(decision), std::nullopt, turn);
    // The log may reject the write. Kafka tries again every 10 seconds.
    const int32_t retry_ms = std::clamp(open->timeout_ms, 1'000, 10'000);
    deadlines_.set({id, {}}, turn.moment.now + milliseconds(retry_ms));
}

void Transactions::forget_unused(Turn turn) {
    Write write{.atomic = false};
    const auto visit = [&](const std::string& id, const auto& entry) -> size_t {
        const Transaction& one = entry.known.transaction;
        const bool is_in_use = one.is(ongoing) || one.is_ending();
        const int64_t unused = turn.moment.wall.value() - one.updated.value();
        if (!is_in_use && unused >= settings_.expiration_ms)
            write.records.push_back(transaction_tombstone(id));
        return 1;
    };
    cleanup_.take_slice(turn.moment.now, milliseconds(settings_.expiration_interval_ms), known_,
                        visit);
    if (write.records.empty()) return;
    turn.effects.notes.push_back(
        fmt::format("{} transactional ids have expired", write.records.size()));
    turn.effects.writes.push_back(std::move(write));
}

ProducerEpoch Transactions::last_epoch_of(const std::string& id,
                                          const KnownTransaction& before,
                                          const Transaction& next) const {
    if (!next.is(empty)) return last_epoch(before, next);
    const bool is_own = continued_ && continued_->id == id && continued_->producer == next.producer;
    return is_own ? continued_->from : kNoProducerEpoch;
}

void Transactions::track_open(const Transaction& before, const Transaction& next) {
    const auto began = [](const Transaction& one) {
        const bool is_open = one.is(ongoing) || (one.is_ending() && !one.partitions.empty());
        return is_open ? std::optional(one.started) : std::nullopt;
    };
    const std::optional<WallTime> old_start = began(before);
    const std::optional<WallTime> new_start = began(next);
    if (old_start == new_start) return;
    if (old_start) open_since_.erase(open_since_.find(*old_start));
    if (new_start) open_since_.insert(*new_start);
}

Status Transactions::replay(const RecordPlace& place, const StateRecord& record) {
    end_ = place.offset + 1;
    TRY(const std::optional<std::string> id, transactional_id(record));
    if (!id) return {};  // Left as it is, for whoever knows it.
    if (!record.value) {
        const auto found = known_.find(*id);
        if (found == known_.end()) return {};
        endings_.erase(found->second.order);
        track_open(found->second.known.transaction, {});
        known_.erase(found);
        return {};
    }
    TRY(Transaction next, read_transaction(*record.value));
    Entry& entry = known_[*id];
    entry.known.last_epoch = last_epoch_of(*id, entry.known, next);
    track_open(entry.known.transaction, next);
    entry.known.transaction = std::move(next);
    entry.end = end_;
    endings_.erase(std::exchange(entry.order, 0));
    if (entry.known.transaction.is_ending()) {
        entry.order = ++orders_;
        endings_.emplace(entry.order, *id);
    }
    return {};
}

}  // namespace ottla::coordinator
