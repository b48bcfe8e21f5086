// SPDX-License-Identifier: Apache-2.0
#include "features/produce/appends.h"

#include "features/followers/replicas.h"
#include "features/produce/acknowledgements.h"
#include "features/transactions/transaction_coordinators.h"
#include "shard/limit_log.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;

/// How long a request waits for a log that is being opened, or whose name another one still has. That takes
/// some milliseconds, and a client that was sent away would be back later: it asks for metadata first, and
/// waits retry.backoff.ms (100 by default). Longer would hold up what else it asks for.
constexpr Duration kOpeningPatience = 100ms;

Task<replication::Partition*> find_soon(Shard& shard, PartitionKey key, Instant patience) {
    co_await shard.hosted().wait_while_opening(key, patience);
    co_return shard.find(key);
}

AppendOutcome refuse(Error why) {
    return std::unexpected(replication::AppendRefusal{std::move(why), {}, kNoOffset});
}

bool is_idempotent(const AppendItem& item) {
    if (!item.records) return false;
    const Result<BatchView> batch = parse_batch(item.records->span());
    return batch && batch->has_producer();
}

/// One append; would_block when the log or room in the journal is not there yet, and nothing happened.
AppendOutcome append_now(Shard& shard, const AppendItem& item, const AppendTerms& terms) {
    replication::Partition* partition = shard.find(item.key);
    if (partition == nullptr) {
        const bool soon = shard.hosted().is_opening(item.key);
        return refuse(soon ? Error{ErrorCode::would_block, {}}
                           : shard.hosted().why_missing(item.key));
    }
    // Every retry would be stored. Idempotent batches are stored once, and keep their order that way.
    if (Status reached = check_not_isolated(shard, *partition);
        !reached && terms.acks != 0 && !is_idempotent(item)) {
        return refuse(std::move(reached).error());
    }
    if (shard.replicas().repairs().is_giving_way(*partition)) {
        return refuse({ErrorCode::not_leader_or_follower, "this replica is damaged"});
    }
    replication::AppendAsk ask{item.records, terms.acks, terms.zstd_allowed};
    ask.must_be_admitted = shard.transactions().limits().verifies_all;
    return partition->append_as_leader(ask, shard.runtime().wall_time(), shard.codecs());
}

bool has_to_wait(const AppendOutcome& outcome) {
    return !outcome && outcome.error().error.code == ErrorCode::would_block;
}

/// Behind those that came before it for this partition, and then until there is room.
Task<Status> append_late(Shard& shard,
                         LateAppends::Place place,
                         AppendItem& item,
                         AppendTerms terms,
                         AppendOutcome& outcome) {
    (void)co_await place.turn().take(1);
    const Instant patience = shard.runtime().now() + kOpeningPatience;
    outcome = append_now(shard, item, terms);
    while (has_to_wait(outcome)) {
        replication::Partition* partition = shard.find(item.key);
        if (partition == nullptr) partition = co_await find_soon(shard, item.key, patience);
        if (partition == nullptr) {
            outcome = refuse(shard.hosted().why_missing(item.key));
            break;
        }
        const std::string directory = partition->log().log_dir();
        shard.limits().reached(Limit::journal);
        co_await shard.store().wait_for_room(directory);
        outcome = append_now(shard, item, terms);
    }
    item.records.reset();
    place.turn().give_back(1);
    co_return Status();
}

/// A batch that is the first of its transaction on a partition, or behind such a one of its producer.
struct EnteringItem {
    AppendItem& item;
    AppendOutcome& outcome;
};

bool enters_transaction(Shard& shard, const AppendItem& item, const AppendTerms& terms) {
    if (!terms.transaction || !is_transactional(item.records)) return false;
    const bool is_verified = terms.transaction->entry == TransactionEntry::add ||
                             shard.transactions().limits().verifies_all;
    const BatchView batch(item.records->span());
    replication::Partition* partition = shard.find(item.key);
    return is_verified && partition != nullptr &&
           (shard.entering_appends().has(batch.producer_id()) ||
            partition->log().begins_transaction(batch));
}

/// Older clients come again after this one and do not look for a coordinator, which is ours to find.
ErrorCode for_producer(ErrorCode code, TransactionEntry entry) {
    switch (code) {
        case ErrorCode::network_exception:
        case ErrorCode::coordinator_load_in_progress:
        case ErrorCode::coordinator_not_available:
        case ErrorCode::not_coordinator: return ErrorCode::not_enough_replicas;
        case ErrorCode::concurrent_transactions:
            return entry == TransactionEntry::add ? code : ErrorCode::not_enough_replicas;
        default: return code;
    }
}

void refuse_entry(Shard& shard, const EnteringItem& entering, ErrorCode code) {
    replication::Partition* partition = shard.find(entering.item.key);
    if (partition != nullptr) {
        partition->log().note_refused(BatchView(entering.item.records->span()));
    }
    Error why{code, "the coordinator of the transaction did not let the partition in"};
    entering.outcome = std::unexpected(replication::AppendRefusal{std::move(why), {}, kNoOffset});
}

/// In transaction version 2 sequences restart with each transaction. A first batch with another sequence has overtaken
/// one that failed elsewhere, which could never be written behind it (trap 35).
Status check_first_sequence(Shard& shard, const AppendItem& item, TransactionEntry entry) {
    const BatchView batch(item.records->span());
    replication::Partition* partition = shard.find(item.key);
    if (entry != TransactionEntry::add || batch.base_sequence() <= 0 || partition == nullptr)
        return {};
    const auto known = partition->log().producers().find(batch.producer_id());
    if (known && (known->last_sequence >= 0 || known->transaction_start ||
                  known->epoch > batch.producer_epoch()))
        return {};
    return fail(ErrorCode::out_of_order_sequence_number,
                "the first batch of a transaction must have sequence 0");
}

/// At once, or behind those that wait for room.
Task<Status> append_in_order(Shard& shard,
                             AppendItem& item,
                             AppendTerms terms,
                             AppendOutcome& outcome) {
    const bool queues = shard.late_appends().has(item.key);
    if (!queues) outcome = append_now(shard, item, terms);
    if (queues || has_to_wait(outcome)) {
        auto late = append_late(shard, shard.late_appends().join(item.key), item, terms, outcome);
        (void)co_await std::move(late);
    }
    co_return Status();
}

Task<Status> append_entering(Shard& shard,
                             EnteringAppends::Place place,
                             std::vector<EnteringItem> entering,
                             AppendTerms terms) {
    (void)co_await place.turn().take(1);
    const BatchView first(entering.front().item.records->span());
    const coordinator::ProducerIdentity producer{first.producer_id(), first.producer_epoch()};
    std::vector<PartitionKey> asked;
    for (const EnteringItem& one : entering) {
        replication::Partition* partition = shard.find(one.item.key);
        const BatchView batch(one.item.records->span());
        if (partition != nullptr && partition->log().begins_transaction(batch)) {
            asked.push_back(one.item.key);
        }
    }
    auto admitting = admit(shard, terms.transaction, producer, std::move(asked));
    const std::vector<Admission> admissions = co_await std::move(admitting);
    for (const EnteringItem& one : entering) {
        const auto admission = std::ranges::find(admissions, one.item.key, &Admission::key);
        ErrorCode code = admission == admissions.end() ? ErrorCode::none : admission->code;
        const BatchView batch(one.item.records->span());
        if (batch.producer_id() != producer.id) code = ErrorCode::invalid_producer_id_mapping;
        if (code != ErrorCode::none) {
            refuse_entry(shard, one, for_producer(code, terms.transaction->entry));
        } else if (Status in_order =
                       check_first_sequence(shard, one.item, terms.transaction->entry);
                   !in_order) {
            const Offset log_start = shard.find(one.item.key)->log().log_start();
            one.outcome = std::unexpected(
                replication::AppendRefusal{std::move(in_order).error(), {}, log_start});
        } else {
            auto appending = append_in_order(shard, one.item, terms, one.outcome);
            (void)co_await std::move(appending);
        }
        one.item.records.reset();
    }
    end_admissions(shard, producer.id, admissions);
    place.turn().give_back(1);
    co_return Status();
}

}  // namespace

Task<std::vector<AppendOutcome>> append_group(Shard& shard,
                                              std::vector<AppendItem> items,
                                              AppendTerms terms) {
    const Instant deadline = shard.runtime().now() + terms.timeout;
    std::vector<AppendOutcome> outcomes(items.size());
    std::vector<Task<Status>> late;
    std::vector<EnteringItem> entering;
    for (size_t i = 0; i < items.size(); ++i) {
        AppendItem& item = items[i];
        if (enters_transaction(shard, item, terms)) {
            entering.push_back({item, outcomes[i]});
            continue;
        }
        const bool queues = shard.late_appends().has(item.key);
        if (!queues) outcomes[i] = append_now(shard, item, terms);
        if (queues || has_to_wait(outcomes[i])) {
            late.push_back(
                append_late(shard, shard.late_appends().join(item.key), item, terms, outcomes[i]));
            continue;
        }
        item.records.reset();  // The journal has its copy; the frame may go.
    }
    if (!entering.empty()) {
        const ProducerId producer = BatchView(entering.front().item.records->span()).producer_id();
        late.push_back(append_entering(shard, shard.entering_appends().join(producer),
                                       std::move(entering), terms));
    }
    if (!late.empty()) {
        auto all = when_all(shard.runtime(), std::move(late));
        (void)co_await std::move(all);
    }
    if (terms.acks == 0) co_return outcomes;
    for (size_t i = 0; i < items.size(); ++i) {
        if (!outcomes[i]) continue;
        auto waiting = wait_for_acks(shard, items[i].key, *outcomes[i], terms.acks, deadline);
        Status acknowledged = co_await std::move(waiting);
        if (!acknowledged) {
            outcomes[i] = std::unexpected(
                replication::AppendRefusal{std::move(acknowledged.error()), {}, kNoOffset});
        }
    }
    co_return outcomes;
}

Task<std::vector<replication::FetchAnswer>> read_group(Shard& shard,
                                                       std::vector<ReadItem> items,
                                                       size_t max_bytes) {
    std::vector<replication::FetchAnswer> answers;
    answers.reserve(items.size());
    size_t total = 0;
    const Instant patience = shard.runtime().now() + kOpeningPatience;
    for (ReadItem& item : items) {
        replication::Partition* partition = shard.find(item.key);
        if (partition == nullptr) partition = co_await find_soon(shard, item.key, patience);
        if (partition == nullptr) {
            answers.push_back({.error = shard.hosted().why_missing(item.key).code});
            continue;
        }
        item.ask.max_bytes = std::min(item.ask.max_bytes, max_bytes - std::min(total, max_bytes));
        item.ask.at_least_one = total == 0 && item.may_exceed;
        const bool is_follower = item.ask.replica > kNoBroker;
        auto reading =
            is_follower ? shard.replicas().read(*partition, item.ask) : partition->fetch(item.ask);
        replication::FetchAnswer answer = co_await std::move(reading);
        total += answer.records.size();
        answers.push_back(std::move(answer));
    }
    co_return answers;
}

Task<bool> watch_group(Shard& shard,
                       std::vector<WatchItem> items,
                       size_t missing,
                       Duration patience,
                       uint64_t ticket) {
    const Instant deadline = shard.runtime().now() + patience;
    replication::FetchWaiter waiter(shard.runtime());
    waiter.set_missing(missing);
    const auto watches = std::make_unique<replication::FetchWatch[]>(items.size());
    for (size_t i = 0; i < items.size(); ++i) {
        watches[i].waiter = &waiter;
        replication::Partition* partition = shard.find(items[i].key);
        if (partition == nullptr || !partition->watch(watches[i], items[i].seen)) waiter.stir();
    }
    shard.park(ticket, waiter);
    while (!waiter.is_due() && shard.runtime().now() < deadline) {
        auto woke = waiter.wait();
        auto late = shard.runtime().sleep_until(deadline);
        (void)co_await when_any(woke, late);
    }
    shard.unpark(ticket);
    co_return waiter.has_news();
}

Task<Looked> look_and_watch_group(
    Shard& shard, std::vector<ReadItem> items, size_t missing, Duration patience, uint64_t ticket) {
    Looked looked;
    std::vector<WatchItem> watched;
    looked.answers.reserve(items.size());
    watched.reserve(items.size());
    for (const ReadItem& item : items) {
        replication::Partition* partition = shard.find(item.key);
        if (partition == nullptr) co_return Looked();
        const auto& answer = looked.answers.emplace_back(partition->look(item.ask));
        if (answer.has_other_word() || item.ask.from < answer.readable_end) co_return Looked();
        watched.push_back({item.key, replication::FetchView::after(item.ask, answer)});
    }
    items = std::vector<ReadItem>();  // Not held while it waits.
    looked.has_news = co_await watch_group(shard, std::move(watched), missing, patience, ticket);
    co_return looked;
}

Task<Status> disarm_group(Shard& shard, uint64_t ticket) {
    shard.disarm(ticket);
    co_return Status();
}

Task<std::vector<Result<storage::TimestampedOffset>>> list_offsets_group(
    Shard& shard, std::vector<ListOffsetsItem> items) {
    std::vector<Result<storage::TimestampedOffset>> answers;
    answers.reserve(items.size());
    const Instant patience = shard.runtime().now() + kOpeningPatience;
    for (const ListOffsetsItem& item : items) {
        replication::Partition* partition = shard.find(item.key);
        if (partition == nullptr) partition = co_await find_soon(shard, item.key, patience);
        if (partition == nullptr) {
            answers.push_back(std::unexpected(shard.hosted().why_missing(item.key)));
            continue;
        }
        auto asking = partition->list_offsets(item.ask);
        Result<storage::TimestampedOffset> answer = co_await std::move(asking);
        answers.push_back(std::move(answer));
    }
    co_return answers;
}

Task<std::vector<Result<storage::EpochEnd>>> epoch_end_group(Shard& shard,
                                                             std::vector<EpochEndItem> items) {
    std::vector<Result<storage::EpochEnd>> answers;
    answers.reserve(items.size());
    const Instant patience = shard.runtime().now() + kOpeningPatience;
    for (const EpochEndItem& item : items) {
        replication::Partition* partition = shard.find(item.key);
        if (partition == nullptr) partition = co_await find_soon(shard, item.key, patience);
        if (partition == nullptr) {
            answers.push_back(std::unexpected(shard.hosted().why_missing(item.key)));
            continue;
        }
        answers.push_back(partition->end_of_epoch(item.epoch, item.current));
    }
    co_return answers;
}

Task<std::vector<Result<std::vector<storage::ProducerFacts>>>> producers_group(
    Shard& shard, std::vector<PartitionKey> keys) {
    std::vector<Result<std::vector<storage::ProducerFacts>>> answers;
    for (const PartitionKey& key : keys) {
        replication::Partition* partition = shard.find(key);
        const bool leads =
            partition != nullptr && partition->leadership().leader == shard.facts().id;
        if (leads) {
            answers.emplace_back(partition->log().producers().facts());
        } else {
            answers.emplace_back(std::unexpected(shard.hosted().why_missing(key)));
        }
    }
    co_return answers;
}

Task<std::vector<Result<Offset>>> delete_records_group(Shard& shard,
                                                       std::vector<DeleteRecordsItem> items,
                                                       Duration timeout) {
    const Instant deadline = shard.runtime().now() + timeout;
    std::vector<Result<Offset>> answers;
    answers.reserve(items.size());
    const Instant patience = shard.runtime().now() + kOpeningPatience;
    for (const DeleteRecordsItem& item : items) {
        replication::Partition* partition = shard.find(item.key);
        if (partition == nullptr) partition = co_await find_soon(shard, item.key, patience);
        if (partition == nullptr) {
            answers.push_back(std::unexpected(shard.hosted().why_missing(item.key)));
            continue;
        }
        auto deleting = partition->delete_records(item.before, deadline);
        Result<Offset> answer = co_await std::move(deleting);
        answers.push_back(std::move(answer));
    }
    co_return answers;
}

Task<std::vector<ErrorCode>> alter_group(Shard& shard, std::vector<AlterItem> items) {
    std::vector<ErrorCode> codes;
    codes.reserve(items.size());
    for (const AlterItem& item : items) {
        const ErrorCode code = co_await shard.moves().alter(item.key, item.log_dir);
        codes.push_back(code);
    }
    co_return codes;
}

Task<std::vector<storage::DirectoryUse>> uses_of(Shard& shard) { co_return shard.store().uses(); }

}  // namespace ottla::broker
