// SPDX-License-Identifier: Apache-2.0
#include "contracts/transaction_entry.h"

#include "features/transactions/transaction_calls.h"
#include "features/transactions/transaction_coordinators.h"
#include "records/batch.h"
#include "shard/partition_table.h"

namespace ottla::broker {

namespace {

using coordinator::TransactionAnswer;

bool is_missing(const TransactionAnswer& answer, const TopicPartition& name) {
    const auto topic = answer.missing.find(name.topic);
    return topic != answer.missing.end() && topic->second.contains(name.partition.value());
}

ErrorCode for_client(ErrorCode code, TransactionEntry entry) {
    // To a producer this means: abort and go on. PRODUCER_FENCED would be its end (trap 37).
    if (code == ErrorCode::producer_fenced) return ErrorCode::invalid_producer_epoch;
    if (code == ErrorCode::transaction_abortable && entry == TransactionEntry::verify) {
        return ErrorCode::invalid_txn_state;
    }
    return code;
}

}  // namespace

bool is_transactional(const std::optional<Buffer>& records) {
    if (!records || records->size() < kBatchHeaderBytes) return false;
    const BatchView batch(records->span());
    return batch.is_transactional() && batch.has_producer();
}

Task<std::vector<Admission>> TransactionCoordinators::admit(TransactionTermsPtr terms,
                                                            coordinator::ProducerIdentity producer,
                                                            std::vector<PartitionKey> keys) {
    coordinator::AddAsk ask{.id = terms->id, .producer = producer};
    ask.verifies = terms->entry != TransactionEntry::add;
    ask.version = ask.verifies ? int16_t{0} : coordinator::kFirstRaisingEpochs;
    std::vector<Admission> admissions;
    for (const PartitionKey& key : keys) {
        Admission& admission = admissions.emplace_back(key);
        replication::Partition* partition = partitions_.find(key);
        if (partition == nullptr) {
            admission.code = ErrorCode::not_leader_or_follower;
            continue;
        }
        admission.question =
            partition->admissions().ask(producer.id, producer.epoch, !ask.verifies);
        const TopicPartition& name = partition->log_name();
        ask.partitions[name.topic].insert(name.partition.value());
    }
    if (ask.partitions.empty()) co_return admissions;
    auto asking = ask_anywhere(*this, std::move(ask));
    const TransactionAnswer answer = co_await std::move(asking);
    for (Admission& admission : admissions) {
        replication::Partition* partition = partitions_.find(admission.key);
        if (partition == nullptr) admission.code = ErrorCode::not_leader_or_follower;
        if (admission.code != ErrorCode::none) continue;
        const bool is_known =
            answer.error == ErrorCode::none && !is_missing(answer, partition->log_name());
        if (is_known) {
            partition->admissions().confirm(producer.id, admission.question);
        } else {
            const ErrorCode code =
                answer.error == ErrorCode::none ? ErrorCode::transaction_abortable : answer.error;
            admission.code = for_client(code, terms->entry);
        }
    }
    co_return admissions;
}

void end_admissions(const PartitionTable& partitions,
                    ProducerId producer,
                    const std::vector<Admission>& admissions) {
    for (const Admission& admission : admissions) {
        replication::Partition* partition = partitions.find(admission.key);
        if (partition != nullptr) partition->admissions().end(producer, admission.question);
    }
}

}  // namespace ottla::broker
