// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/state/transaction_rules.h"

#include <algorithm>
#include <limits>

namespace ottla::coordinator {

namespace {

using enum TransactionState;

constexpr ProducerEpoch kCoordinatorsEpoch{std::numeric_limits<int16_t>::max()};
constexpr ProducerEpoch kLastEpoch{kCoordinatorsEpoch.value() - 1};

ProducerEpoch after(ProducerEpoch epoch) {
    return epoch == kCoordinatorsEpoch ? epoch
                                       : ProducerEpoch{static_cast<int16_t>(epoch.value() + 1)};
}

Decision refuse(ErrorCode code) { return {.answer = {.error = code}}; }

Decision come_again() {
    return {.answer = {.error = ErrorCode::concurrent_transactions}, .is_busy = true};
}

Decision ask_for_id() { return {.answer = {.wants_id = true}}; }

Decision grant(Transaction next, ProducerEpoch continues = kNoProducerEpoch) {
    const ProducerIdentity producer = next.producer;
    return {.answer = {.producer = producer}, .next = std::move(next), .continues = continues};
}

Transaction step(const Transaction& from, TransactionState to, WallTime now) {
    Transaction next = from;
    next.state = to;
    next.previous_id = from.producer.id;
    next.updated = now;
    return next;
}

/// Its end is being written, and it goes on with another id, which the client knows already.
bool will_be(const Transaction& ending, ProducerId id) {
    return ending.is_ending() && id != kNoProducer && ending.next_id == id;
}

bool may_continue(const Transaction& from, const ProducerIdentity& expected) {
    // An id whose epochs are used up may be that of a producer that did not hear of its new one.
    return expected.id == from.producer.id || will_be(from, expected.id) ||
           (expected.id == from.previous_id && expected.epoch >= kLastEpoch);
}

Decision raise_epoch(const KnownTransaction& known, const InitAsk& ask, WallTime now) {
    const Transaction& from = known.transaction;
    const ProducerEpoch epoch = from.producer.epoch;
    const bool is_retry =
        ask.expected && ask.expected->epoch != epoch && ask.expected->epoch == known.last_epoch;
    if (ask.expected && ask.expected->epoch != epoch && !is_retry) {
        return refuse(ErrorCode::producer_fenced);
    }
    Transaction next = step(from, empty, now);
    next.partitions.clear();
    next.started = kNoTimestamp;
    next.timeout_ms = ask.timeout_ms;
    if (is_retry && epoch != kCoordinatorsEpoch) return grant(std::move(next), known.last_epoch);
    if (epoch < kLastEpoch) {
        next.producer.epoch = after(epoch);
    } else if (ask.fresh == kNoProducer) {
        return ask_for_id();
    } else {
        next.producer = {ask.fresh, ProducerEpoch{0}};
    }
    return grant(std::move(next), ask.expected ? ask.expected->epoch : kNoProducerEpoch);
}

/// From version 2 on a client that does not know whether it has a transaction aborts it to be sure.
Transaction abort_nothing(const Transaction& from, WallTime now) {
    Transaction next = step(from, prepare_abort, now);
    next.partitions.clear();
    next.started = now;
    return next;
}

Decision end_raising_epoch(Transaction next, ProducerId fresh) {
    const ProducerEpoch epoch = next.producer.epoch;
    next.client_version = kFirstRaisingEpochs;
    next.producer.epoch = after(epoch);
    if (epoch < kLastEpoch) return grant(std::move(next));
    if (fresh == kNoProducer) return ask_for_id();
    next.next_id = fresh;
    return {.answer = {.producer = {fresh, ProducerEpoch{0}}}, .next = std::move(next)};
}

/// The end that is asked for has happened: the producer did not hear the answer.
Decision answer_again(const Transaction& from, const EndAsk& ask, WallTime now) {
    if (from.producer.epoch != kCoordinatorsEpoch) return {.answer = {.producer = from.producer}};
    if (ask.fresh == kNoProducer) return ask_for_id();
    Transaction next = step(from, from.state, now);
    next.producer = {ask.fresh, ProducerEpoch{0}};
    return grant(std::move(next));
}

/// Version 2 (KIP-890): the epoch tells a repeated end from that of the next transaction.
Decision end_with_epoch(const Transaction& from, const EndAsk& ask, WallTime now) {
    const ProducerIdentity& current = from.producer;
    if (will_be(from, ask.producer.id)) return come_again();
    const bool got_new_id = ask.producer.id == from.previous_id && current.id != ask.producer.id &&
                            ask.producer.epoch == kLastEpoch && current.epoch == ProducerEpoch{0};
    if (current.id != ask.producer.id && !got_new_id) {
        return refuse(ErrorCode::invalid_producer_id_mapping);
    }
    const bool is_current = !got_new_id && current.epoch == ask.producer.epoch;
    const bool is_retry = got_new_id || (current.epoch != ask.producer.epoch &&
                                         current.epoch == after(ask.producer.epoch));
    const bool may_be_retry =
        from.is_ending() || from.is(complete_commit) || from.is(complete_abort);
    if (!is_current && !(is_retry && may_be_retry)) return refuse(ErrorCode::producer_fenced);
    if (from.is_ending()) return come_again();
    if (is_retry) {
        const bool ended_so = from.is(ask.commits ? complete_commit : complete_abort);
        return ended_so ? answer_again(from, ask, now) : refuse(ErrorCode::invalid_txn_state);
    }
    if (from.is(ongoing)) {
        return end_raising_epoch(step(from, ask.commits ? prepare_commit : prepare_abort, now),
                                 ask.fresh);
    }
    if (ask.commits) return refuse(ErrorCode::invalid_txn_state);
    return end_raising_epoch(abort_nothing(from, now), ask.fresh);
}

/// Version 1: the ends of two transactions of a producer look alike. One that was sent over an older
/// connection than the open transaction was added to is late, and describes the one before (KAFKA-17754).
Decision end_without_epoch(const KnownTransaction& known, const EndAsk& ask, WallTime now) {
    const Transaction& from = known.transaction;
    if (from.producer.id != ask.producer.id) return refuse(ErrorCode::invalid_producer_id_mapping);
    if (from.producer.epoch != ask.producer.epoch) return refuse(ErrorCode::producer_fenced);
    if (from.is_ending()) return come_again();
    if (from.is(ongoing) && ask.connected >= known.connected) {
        Transaction next = step(from, ask.commits ? prepare_commit : prepare_abort, now);
        next.client_version = 0;
        return grant(std::move(next));
    }
    if (from.is(ask.commits ? complete_commit : complete_abort)) {
        return {.answer = {.producer = from.producer, .assumes_retry = true}};
    }
    return refuse(ErrorCode::invalid_txn_state);
}

/// none: the producer may add to its transaction, or look into it.
Decision check_producer(const KnownTransaction* known, const AddAsk& ask) {
    if (known == nullptr) return refuse(ErrorCode::invalid_producer_id_mapping);
    const Transaction& from = known->transaction;
    if (will_be(from, ask.producer.id)) return come_again();
    if (from.producer.id != ask.producer.id) return refuse(ErrorCode::invalid_producer_id_mapping);
    if (from.producer.epoch != ask.producer.epoch) return refuse(ErrorCode::producer_fenced);
    return from.is_ending() ? come_again() : Decision{};
}

PartitionNames missing_in(const Transaction& transaction, const PartitionNames& asked) {
    PartitionNames missing;
    for (const auto& [topic, partitions] : asked) {
        const auto found = transaction.partitions.find(topic);
        for (const int32_t partition : partitions) {
            const bool is_there =
                found != transaction.partitions.end() && found->second.contains(partition);
            if (!is_there) missing[topic].insert(partition);
        }
    }
    return missing;
}

}  // namespace

Decision decide(const KnownTransaction* known, const InitAsk& ask, int16_t version, WallTime now) {
    if (known == nullptr) {
        if (ask.fresh == kNoProducer) return ask_for_id();
        Transaction first;
        first.producer = {ask.fresh, ProducerEpoch{0}};
        first.previous_id = ask.fresh;
        first.timeout_ms = ask.timeout_ms;
        first.updated = now;
        return grant(std::move(first));
    }
    const Transaction& from = known->transaction;
    if (ask.expected && !may_continue(from, *ask.expected)) {
        return refuse(ErrorCode::producer_fenced);
    }
    if (from.is_ending()) return come_again();
    if (!from.is(ongoing)) return raise_epoch(*known, ask, now);
    // Its epoch is nobody's: whoever asks comes again when this is over, and gets the next one.
    return {.answer = {.error = ErrorCode::concurrent_transactions},
            .next = abort_by_coordinator(from, version, now)};
}

Decision decide(const KnownTransaction* known, const AddAsk& ask, WallTime now) {
    Decision checked = check_producer(known, ask);
    if (checked.answer.error != ErrorCode::none) return checked;
    const Transaction& from = known->transaction;
    PartitionNames missing = from.is(ongoing) ? missing_in(from, ask.partitions) : ask.partitions;
    if (ask.verifies) {
        checked.answer.missing = std::move(missing);
        return checked;
    }
    if (from.is(ongoing) && missing.empty()) {
        checked.answer.assumes_retry = ask.version < kFirstRaisingEpochs;
        return checked;
    }
    Transaction next = step(from, ongoing, now);
    if (!from.is(ongoing)) {
        next.started = now;
        next.partitions.clear();
    }
    for (const auto& [topic, partitions] : ask.partitions) {
        next.partitions[topic].insert(partitions.begin(), partitions.end());
    }
    next.client_version = ask.version;
    return grant(std::move(next));
}

Decision decide(const KnownTransaction* known, const EndAsk& ask, WallTime now) {
    if (known == nullptr) return refuse(ErrorCode::invalid_producer_id_mapping);
    return ask.version >= kFirstRaisingEpochs ? end_with_epoch(known->transaction, ask, now)
                                              : end_without_epoch(*known, ask, now);
}

Transaction abort_by_coordinator(const Transaction& open, int16_t version, WallTime now) {
    Transaction next = step(open, prepare_abort, now);
    next.producer.epoch = after(open.producer.epoch);
    next.client_version = version >= kFirstRaisingEpochs ? version : int16_t{0};
    return next;
}

Transaction complete(const Transaction& ending, WallTime now) {
    Transaction next =
        step(ending, ending.is(prepare_commit) ? complete_commit : complete_abort, now);
    next.partitions.clear();
    if (ending.next_id != kNoProducer) {
        next.producer = {ending.next_id, ProducerEpoch{0}};
        next.next_id = kNoProducer;
    }
    return next;
}

ProducerEpoch last_epoch(const KnownTransaction& before, const Transaction& next) {
    const Transaction& from = before.transaction;
    const bool goes_on = next.producer == from.producer ||
                         (from.next_id != kNoProducer && next.producer.id == from.next_id);
    if (goes_on) return before.last_epoch;
    // Compaction may have taken records between these two: only a step of one is one.
    const bool is_one_step = next.producer.id == from.producer.id &&
                             next.producer.epoch != from.producer.epoch &&
                             next.producer.epoch == after(from.producer.epoch);
    const bool was_told = next.client_version >= kFirstRaisingEpochs && next.is_ending();
    return is_one_step && was_told ? from.producer.epoch : kNoProducerEpoch;
}

}  // namespace ottla::coordinator
