// SPDX-License-Identifier: Apache-2.0
#include "features/produce/produce.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/prefetch.h"
#include "client/retry.h"
#include "config/node_facts.h"
#include "features/produce/apis.h"
#include "server/request_stages.h"
#include "shard/limit_log.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "storage/directory/log_store.h"
#include "storage/segment/producer_state.h"
#include "storage/state/producer_batches.h"

namespace ottla::broker {

namespace {

constexpr size_t kPrefetchedItems = 16;

void prefetch_partitions(const PartitionTable& table, std::span<const AppendItem> items) {
    std::array<replication::Partition*, kPrefetchedItems> partitions{};
    size_t count = 0;
    for (const AppendItem& item : items.first(std::min(items.size(), kPrefetchedItems))) {
        if (item.records)
            prefetch_bytes(item.records->data(), std::min(item.records->size(), 256UZ));
        if (auto* const partition = table.find(item.key)) partitions[count++] = partition;
    }
    std::array<const storage::Log*, kPrefetchedItems> logs{};
    for (size_t i = 0; i < count; ++i) logs[i] = &partitions[i]->log();
    storage::Log::prefetch_for_append(std::span(logs).first(count));
    for (size_t i = 0; i < count; ++i) prefetch(*partitions[i]);
}

AppendOutcome append_error(Error why) {
    return std::unexpected(replication::AppendRefusal{std::move(why), {}, kNoOffset});
}

bool is_idempotent(const AppendItem& item) {
    if (!item.records) return false;
    const Result<BatchView> batch = parse_batch(item.records->span());
    return batch && batch->has_producer();
}

bool has_to_wait(const AppendOutcome& outcome) {
    return !outcome && outcome.error().error.code == ErrorCode::would_block;
}

/// A leader election, a returning follower or a schema registry that is reachable again ends such an error.
bool is_transient(const AppendOutcome& outcome) {
    return !outcome && (outcome.error().error.code == ErrorCode::not_leader_or_follower ||
                        outcome.error().error.code == ErrorCode::not_enough_replicas);
}

/// A batch is also out of order if it uses a sequence again (docs/adr/0095). That error must stay final, because the
/// batch behind it may be stored.
void note_gap(replication::Partition& partition, AppendItem& item, const Error& error) {
    if (error.code != ErrorCode::out_of_order_sequence_number) return;
    const BatchView batch(item.records->span());
    const auto known = partition.log().producers().find(batch.producer_id());
    if (known && known->epoch == batch.producer_epoch()) {
        // Sequences wrap at 2^31.
        const int64_t ahead = (int64_t{batch.base_sequence()} - known->last_sequence) & INT32_MAX;
        if (ahead <= 1 || ahead > INT32_MAX / 2) return;
    }
    item.gap_epoch = partition.leadership().epoch;
}

/// Whether the log knows the producer's sequence, and the batch is its next one or a retry.
bool continues_sequence(const storage::Log& log, const BatchView& batch) {
    const auto known = log.producers().find(batch.producer_id());
    return known && known->last_sequence >= 0 &&
           log.producers().check(storage::producer_batch(batch));
}

/// A missed batch is known by its topic's id, or by the name if the broker lacked the topic.
using BatchNames = std::array<SequencedBatch, 2>;

std::optional<BatchNames> names_of_batch(const replication::Partition& partition,
                                         const AppendItem& item) {
    const auto by_id = SequencedBatch::of(item.key.topic_id, item.key.index, item.records);
    if (!by_id) return std::nullopt;
    SequencedBatch by_name = *by_id;
    by_name.key.topic = SequencedBatch::named(partition.log_name().topic);
    return BatchNames{*by_id, by_name};
}

bool is_held_back(MissedBatches& missed, const BatchNames& names, Instant now) {
    return missed.holds_back(names[0], now) || missed.holds_back(names[1], now);
}

AppendOutcome behind_rejected_batch() {
    return append_error(
        {ErrorCode::not_leader_or_follower,
         "an earlier batch of the producer was rejected and must be retried first"});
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

/// In transaction version 2 sequences restart with each transaction. A first batch with another sequence has overtaken
/// one that failed, which could never be written behind it. The error is retriable if this broker rejected that one.
Status check_first_sequence(const PartitionTable& partitions,
                            MissedBatches& missed,
                            const AppendItem& item,
                            TransactionEntry entry,
                            Instant now) {
    const BatchView batch(item.records->span());
    replication::Partition* partition = partitions.find(item.key);
    if (entry != TransactionEntry::add || batch.base_sequence() <= 0 || partition == nullptr)
        return {};
    // Only the leader knows the earlier batches. Any other replica refuses the append with an error that is retriable.
    if (partition->is_following() || partition->leadership().leader == kNoBroker) return {};
    const auto known = partition->log().producers().find(batch.producer_id());
    if (known && (known->last_sequence >= 0 || known->transaction_start ||
                  known->epoch > batch.producer_epoch()))
        return {};
    TRY_STATUS(partition->log().producers().check(storage::producer_batch(batch)));
    if (const auto names = names_of_batch(*partition, item);
        names && is_held_back(missed, *names, now))
        return std::unexpected(behind_rejected_batch().error().error);
    return fail(ErrorCode::out_of_order_sequence_number,
                "the first batch of a transaction must have sequence 0");
}

}  // namespace

Produce::Produce(const Services& services,
                 server::Frontend& frontend,
                 ReplicaStatus& replicas,
                 TransactionAdmission& transactions,
                 SchemaValidator& schemas,
                 replication::HandoverHolds& handovers)
    : Feature(services),
      metadata_(services.metadata),
      partitions_(services.partitions),
      store_(services.store),
      codecs_(services.codecs),
      limits_(services.limits),
      replicas_(replicas),
      transactions_(transactions),
      schemas_(schemas),
      acknowledgements_(services, replicas.isolation(), handovers),
      pacing_(services),
      ignores_queued_(services.node.faults.planted("overtake-queued-batch")),
      queue_(runtime()),
      missed_(services.node.memory.producer_state_bytes),
      disk_times_(server::stage_histogram(services.metrics, "Produce", "disk")),
      replication_times_(server::stage_histogram(services.metrics, "Produce", "replication")) {
    frontend.add_apis(*this, server::produce_apis());
}

AppendOutcome Produce::append_to(replication::Partition* partition,
                                 AppendItem& item,
                                 const AppendOptions& options,
                                 WallTime now) {
    if (partition == nullptr) {
        if (partitions_.is_opening(item.key)) return append_error({ErrorCode::would_block, {}});
        return miss(item, append_error(partitions_.why_missing(item.key)));
    }
    // Every retry would be stored. Idempotent batches are stored once, and keep their order that way.
    if (Status reached = acknowledgements_.check_not_isolated(*partition);
        !reached && options.acks != 0 && !is_idempotent(item)) {
        return append_error(std::move(reached).error());
    }
    if (replicas_.is_going_offline(*partition)) {
        return miss(item,
                    append_error({ErrorCode::not_leader_or_follower, "this replica is corrupt"}));
    }
    return append_in_sequence(*partition, item, options, now);
}

void Produce::note_missed(const SequencedBatch& batch) {
    if (!missed_.note(batch, runtime().now()))
        limits_.reached(Limit::missed_batches, missed_.capacity());
}

AppendOutcome Produce::miss(const AppendItem& item, AppendOutcome error) {
    if (const auto batch = SequencedBatch::of(item.key.topic_id, item.key.index, item.records))
        note_missed(*batch);
    return error;
}

AppendOutcome Produce::append_in_sequence(replication::Partition& partition,
                                          AppendItem& item,
                                          const AppendOptions& options,
                                          WallTime now) {
    const auto names = missed_.empty() ? std::nullopt : names_of_batch(partition, item);
    if (!names) return check_and_append(partition, item, options, now);
    if (is_held_back(missed_, *names, runtime().now()) &&
        !continues_sequence(partition.log(), BatchView(item.records->span())))
        return behind_rejected_batch();
    AppendOutcome outcome = check_and_append(partition, item, options, now);
    if (outcome) {
        for (const SequencedBatch& name : *names) missed_.forget(name.key);
    }
    return outcome;
}

AppendOutcome Produce::check_and_append(replication::Partition& partition,
                                        AppendItem& item,
                                        const AppendOptions& options,
                                        WallTime now) {
    replication::AppendAsk params{item.records, options.acks, options.zstd_allowed};
    params.must_be_admitted = metadata_.verifies_transactions();
    const std::string& topic = partition.log_name().topic;
    if (const ProduceRules& rules = partition.config().rules; schemas_.applies_to(topic, rules)) {
        if (!item.check) item.check = schemas_.check_for(partition.topic_id(), topic, rules);
        params.check = item.check.get();
    }
    AppendOutcome outcome = partition.append_as_leader(params, now, codecs_);
    if (!outcome) note_gap(partition, item, outcome.error().error);
    if (outcome && options.acks == 0)
        acknowledgements_.appended_with_acks_0(item.key, outcome->end);
    // The partition itself keeps the place of a batch only outside transactions.
    if (is_transient(outcome) && is_transactional(item.records)) return miss(item, outcome);
    if (params.check == nullptr) return outcome;
    if (!outcome && item.check->is_undecided()) return append_error({ErrorCode::would_block, {}});
    if (outcome) item.check.reset();
    return outcome;
}

std::optional<AppendQueue::Place> Produce::try_append(AppendItem& item,
                                                      const AppendOptions& options,
                                                      WallTime now,
                                                      AppendOutcome& outcome) {
    const AppendQueue::ClientPartition line{options.client, item.key};
    replication::Partition* const partition = partitions_.find(item.key);
    const storage::Log* const log =
        partition != nullptr && item.records ? &partition->log() : nullptr;
    const bool is_behind = !ignores_queued_ && queue_.has(line);
    // Behind a batch that was not admitted, a small one must not use up what others may skip.
    const bool is_throttled = is_behind && queue_.uses_admission(line);
    if (log != nullptr && (is_throttled || !log->admission().try_enter(item.records->size()))) {
        limits_.reached(Limit::journal);
        return queue_.join(line, log);
    }
    if (is_behind) return queue_.join(line);
    outcome = append_to(partition, item, options, now);
    if (has_to_wait(outcome)) return queue_.join(line);
    item.records.reset();  // The journal has its copy; the frame may go.
    return std::nullopt;
}

Task<Status> Produce::append_queued(AppendQueue::Place queued,
                                    AppendItem& item,
                                    AppendOptions options,
                                    AppendOutcome& outcome) {
    AppendQueue::Place place = std::move(queued);  // A parameter would outlive the body.
    const size_t bytes = item.records ? item.records->size() : 0;
    co_await place.wait(bytes);
    const auto append_now = [&] {
        return append_to(partitions_.find(item.key), item, options, runtime().wall_time());
    };
    const Instant open_by = runtime().now() + PartitionTable::kOpenTimeout;
    outcome = append_now();
    while (has_to_wait(outcome)) {
        if (item.check && item.check->is_undecided()) {
            const Status resolved = co_await item.check->resolve();
            outcome = resolved ? append_now() : append_error(resolved.error());
            if (!resolved && is_transient(outcome)) outcome = miss(item, outcome);
            continue;
        }
        replication::Partition* partition = partitions_.find(item.key);
        if (partition == nullptr)
            partition = co_await partitions_.find_when_open(item.key, open_by);
        if (partition == nullptr) {
            outcome = miss(item, append_error(partitions_.why_missing(item.key)));
            break;
        }
        const std::string directory = partition->log().log_dir();
        limits_.reached(Limit::journal);
        co_await store_.wait_for_room(directory);
        outcome = append_now();
    }
    item.records.reset();
    co_return Status();
}

bool Produce::enters_transaction(const AppendItem& item, const AppendOptions& options) const {
    if (!options.transaction || !is_transactional(item.records)) return false;
    const bool is_verified =
        options.transaction->entry == TransactionEntry::add || metadata_.verifies_transactions();
    const BatchView batch(item.records->span());
    replication::Partition* partition = partitions_.find(item.key);
    return is_verified && partition != nullptr &&
           (queue_.has(batch.producer_id()) || partition->log().begins_transaction(batch));
}

void Produce::refuse_entry(const EnteringItem& entering, ErrorCode code) const {
    replication::Partition* partition = partitions_.find(entering.item.key);
    // After any other error the producer does not retry the batch, so what follows it is a real gap.
    if (partition != nullptr && client::is_retriable(code)) {
        partition->log().note_refused(BatchView(entering.item.records->span()));
    }
    Error why{code,
              "the transaction coordinator did not add or verify the partition for the "
              "transaction"};
    entering.outcome = std::unexpected(replication::AppendRefusal{std::move(why), {}, kNoOffset});
}

Task<Status> Produce::append_entering(AppendQueue::Place queued,
                                      std::vector<EnteringItem> entering,
                                      AppendOptions options) {
    AppendQueue::Place place = std::move(queued);
    co_await place.wait();
    const BatchView first(entering.front().item.records->span());
    const coordinator::ProducerIdentity producer{first.producer_id(), first.producer_epoch()};
    std::vector<PartitionKey> keys;
    for (const EnteringItem& one : entering) {
        replication::Partition* partition = partitions_.find(one.item.key);
        const BatchView batch(one.item.records->span());
        if (partition != nullptr && partition->log().begins_transaction(batch)) {
            keys.push_back(one.item.key);
        }
    }
    auto admitting = transactions_.admit(options.transaction, producer, std::move(keys));
    const std::vector<Admission> admissions = co_await std::move(admitting);
    std::map<PartitionKey, ErrorCode> codes;
    for (const Admission& admission : admissions) codes.emplace(admission.key, admission.code);
    for (const EnteringItem& one : entering) {
        const auto admission = codes.find(one.item.key);
        ErrorCode code = admission == codes.end() ? ErrorCode::none : admission->second;
        const BatchView batch(one.item.records->span());
        if (batch.producer_id() != producer.id) code = ErrorCode::invalid_producer_id_mapping;
        if (code != ErrorCode::none) {
            refuse_entry(one, for_producer(code, options.transaction->entry));
        } else if (Status in_order = check_first_sequence(
                       partitions_, missed_, one.item, options.transaction->entry, runtime().now());
                   !in_order) {
            replication::Partition& partition = *partitions_.find(one.item.key);
            note_gap(partition, one.item, in_order.error());
            const Offset log_start = partition.log().log_start();
            one.outcome = std::unexpected(
                replication::AppendRefusal{std::move(in_order).error(), {}, log_start});
        } else if (auto next = try_append(one.item, options, runtime().wall_time(), one.outcome)) {
            auto appending = append_queued(*std::move(next), one.item, options, one.outcome);
            (void)co_await std::move(appending);
        }
        one.item.records.reset();
    }
    end_admissions(partitions_, producer.id, admissions);
    co_return Status();
}

bool Produce::stamp_when_durable(const std::vector<AppendItem>& items,
                                 const std::vector<AppendOutcome>& outcomes,
                                 replication::OffsetStamp& stamp) const {
    for (size_t i = items.size(); i-- > 0;) {
        replication::Partition* const partition =
            outcomes[i] ? partitions_.find(items[i].key) : nullptr;
        if (partition == nullptr) continue;
        stamp.end = outcomes[i]->end;
        partition->stamp_when_durable(stamp);
        return true;
    }
    return false;
}

Task<std::vector<AppendOutcome>> Produce::append(std::vector<AppendItem> items,
                                                 AppendOptions options) {
    const Instant arrived = runtime().now();
    const Instant deadline = arrived + options.timeout;
    const WallTime now = runtime().wall_time();
    std::vector<AppendOutcome> outcomes(items.size());
    std::vector<Task<Status>> late;
    std::vector<EnteringItem> entering;
    for (size_t i = 0; i < items.size(); ++i) {
        if (i % kPrefetchedItems == 0)
            prefetch_partitions(partitions_, std::span(items).subspan(i));
        AppendItem& item = items[i];
        if (enters_transaction(item, options)) {
            entering.push_back({item, outcomes[i]});
        } else if (auto place = try_append(item, options, now, outcomes[i])) {
            late.push_back(append_queued(*std::move(place), item, options, outcomes[i]));
        }
    }
    const bool calls_coordinator = !entering.empty();
    if (calls_coordinator) {
        const ProducerId producer = BatchView(entering.front().item.records->span()).producer_id();
        late.push_back(append_entering(queue_.join(producer), std::move(entering), options));
    }
    if (!late.empty()) {
        auto all = when_all(runtime(), std::move(late));
        (void)co_await std::move(all);
    }
    if (options.acks == 0) co_return outcomes;
    for (size_t i = 0; i < items.size(); ++i) {
        const std::optional<LeaderEpoch> epoch = items[i].gap_epoch;
        if (!epoch) continue;
        Status leads = co_await acknowledgements_.confirm_leadership(items[i].key, *epoch);
        if (!leads) outcomes[i] = append_error(std::move(leads).error());
    }
    // The wait for a transaction's coordinator is not the disk's time.
    const Instant began = calls_coordinator ? runtime().now() : arrived;
    replication::OffsetStamp durable;
    const bool is_timed = stamp_when_durable(items, outcomes, durable);
    for (size_t i = 0; i < items.size(); ++i) {
        if (!outcomes[i]) continue;
        if (options.acks == -1 && acknowledgements_.is_committed(items[i].key, *outcomes[i]))
            continue;
        auto waiting = acknowledgements_.wait(items[i].key, *outcomes[i], options.acks, deadline);
        Status acknowledged = co_await std::move(waiting);
        if (!acknowledged) {
            outcomes[i] = std::unexpected(
                replication::AppendRefusal{std::move(acknowledged.error()), {}, kNoOffset});
        }
    }
    if (is_timed) {
        const Instant ended = runtime().now();
        const Instant durable_at = options.acks == 1 ? ended : std::min(durable.reached_at, ended);
        disk_times_.observe(durable_at - began);
        replication_times_.observe(ended - durable_at);
    }
    co_return outcomes;
}

Task<std::vector<AppendOutcome>> Produce::append_paced(std::vector<AppendItem> items,
                                                       AppendOptions options) {
    // Half of the request's time: the response has to arrive before the client gives up.
    const Instant deadline = runtime().now() + options.timeout / 2;
    std::vector<PartitionKey> keys;
    keys.reserve(items.size());
    for (const AppendItem& item : items) keys.push_back(item.key);
    auto appending = append(std::move(items), std::move(options));
    std::vector<AppendOutcome> outcomes = co_await std::move(appending);
    for (size_t i = 0; i < keys.size(); ++i) {
        if (!outcomes[i] || !pacing_.is_behind(keys[i])) continue;
        co_await pacing_.wait(keys[i], outcomes[i]->end, outcomes[i]->epoch, deadline);
    }
    co_return outcomes;
}

Task<std::vector<AppendOutcome>> Produce::append_without_acks(std::vector<AppendItem> items,
                                                              AppendOptions options,
                                                              uint8_t& has_failed) {
    if (has_failed != 0) {
        const replication::AppendRefusal error{
            {ErrorCode::network_exception, "an earlier request with acks=0 failed"}, {}, kNoOffset};
        co_return std::vector<AppendOutcome>(items.size(), std::unexpected(error));
    }
    std::vector<PartitionKey> keys;
    keys.reserve(items.size());
    for (const AppendItem& item : items) keys.push_back(item.key);
    auto appending = append_paced(std::move(items), std::move(options));
    std::vector<AppendOutcome> outcomes = co_await std::move(appending);
    if (!std::ranges::all_of(outcomes, &AppendOutcome::has_value)) {
        has_failed = 1;
        co_return outcomes;
    }
    for (size_t i = 0; i < keys.size(); ++i) {
        replication::Partition* const partition = partitions_.find(keys[i]);
        if (partition == nullptr) continue;
        (void)co_await partition->wait_durable(outcomes[i]->end, outcomes[i]->epoch);
    }
    co_return outcomes;
}

}  // namespace ottla::broker
