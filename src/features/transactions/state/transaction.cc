// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/state/transaction.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "protocol/coordinator_record.h"
#include "protocol/transaction_records.h"

namespace ottla::coordinator {

namespace {

using protocol::TransactionLogKey;
using protocol::TransactionLogValue;

constexpr std::array<std::string_view, 6> kNames = {
    "Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"};

}  // namespace

std::string_view name_of(TransactionState state) { return kNames.at(static_cast<size_t>(state)); }

bool is_transaction_state(std::string_view name) {
    // Kafka knows two more, which no transaction is ever seen in.
    return std::ranges::find(kNames, name) != kNames.end() || name == "Dead" ||
           name == "PrepareEpochFence";
}

StateRecord transaction_record(const std::string& id,
                               const Transaction& transaction,
                               int16_t log_version) {
    TransactionLogValue value;
    value.producer_id = transaction.producer.id.value();
    value.producer_epoch = transaction.producer.epoch.value();
    value.transaction_timeout_ms = transaction.timeout_ms;
    value.transaction_status = static_cast<int8_t>(transaction.state);
    value.transaction_last_update_timestamp_ms = transaction.updated.value();
    value.transaction_start_timestamp_ms = transaction.started.value();
    if (!transaction.is(TransactionState::empty)) {
        auto& topics = value.transaction_partitions.emplace();
        for (const auto& [topic, partitions] : transaction.partitions) {
            topics.push_back({topic, {partitions.begin(), partitions.end()}});
        }
    }
    const int16_t version = log_version >= 1 ? 1 : 0;
    if (version >= 1) {
        value.previous_producer_id = transaction.previous_id.value();
        value.next_producer_id = transaction.next_id.value();
        value.client_transaction_version = transaction.client_version;
    }
    return {protocol::encode_record_key(TransactionLogKey{id}),
            protocol::encode_record_value(version, value)};
}

StateRecord transaction_tombstone(const std::string& id) {
    return {protocol::encode_record_key(TransactionLogKey{id}), std::nullopt};
}

Result<std::optional<std::string>> transactional_id(const StateRecord& record) {
    TRY(const int16_t type, protocol::record_type(record.key));
    if (type != TransactionLogKey::kRecordType) return std::nullopt;
    TRY(auto key, protocol::decode_record_key<TransactionLogKey>(record.key));
    return std::move(key.transactional_id);
}

Result<Transaction> read_transaction(const Buffer& value) {
    TRY(const auto stored, protocol::decode_record_value<TransactionLogValue>(value));
    const TransactionLogValue& said = stored.value;
    if (said.transaction_status < 0 ||
        static_cast<size_t>(said.transaction_status) >= kNames.size()) {
        return fail(ErrorCode::corrupt,
                    fmt::format("unknown transaction state {}", said.transaction_status));
    }
    Transaction transaction;
    transaction.state = static_cast<TransactionState>(said.transaction_status);
    transaction.producer = {ProducerId{said.producer_id}, ProducerEpoch{said.producer_epoch}};
    transaction.previous_id = ProducerId{said.previous_producer_id};
    transaction.next_id = ProducerId{said.next_producer_id};
    transaction.timeout_ms = said.transaction_timeout_ms;
    transaction.started = WallTime{said.transaction_start_timestamp_ms};
    transaction.updated = WallTime{said.transaction_last_update_timestamp_ms};
    transaction.client_version = said.client_transaction_version;
    if (!said.transaction_partitions) return transaction;
    for (const auto& topic : *said.transaction_partitions) {
        transaction.partitions[std::string(topic.topic)].insert(topic.partition_ids.begin(),
                                                                topic.partition_ids.end());
    }
    return transaction;
}

}  // namespace ottla::coordinator
