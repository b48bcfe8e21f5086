// SPDX-License-Identifier: Apache-2.0
// Transaction: what `__transaction_state` says about one transactional id, and its records. Kafka's
// fields and states (TransactionLogKey, TransactionLogValue); version 1 of the value once
// transaction.version is finalized at 1 or more.
//
//   empty --> ongoing --> prepare_commit --> complete_commit --> ongoing ...
//                    \--> prepare_abort  --> complete_abort  --> ongoing ...
//
// `prepare` is the decision: once its record is committed the transaction ends that way whatever
// happens. `complete` follows when every partition has its marker.
// pure
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "coordinator/machine.h"
#include "coordinator/producer_identity.h"

namespace ottla::coordinator {

/// Numbers are Kafka's.
enum class TransactionState : int8_t {
    empty = 0,
    ongoing = 1,
    prepare_commit = 2,
    prepare_abort = 3,
    complete_commit = 4,
    complete_abort = 5,
};
/// As DescribeTransactions says it: "PrepareCommit".
std::string_view name_of(TransactionState state);
bool is_transaction_state(std::string_view name);

/// Partitions by the name of their topic.
using PartitionNames = std::map<std::string, std::set<int32_t>, std::less<>>;

struct Transaction {
    TransactionState state = TransactionState::empty;
    ProducerIdentity producer;
    /// Whose id it was one record before.
    ProducerId previous_id = kNoProducer;
    /// What the producer goes on with when its epochs are used up.
    ProducerId next_id = kNoProducer;
    int32_t timeout_ms = 0;
    PartitionNames partitions;
    WallTime started = kNoTimestamp;
    WallTime updated = kNoTimestamp;
    /// transaction.version that its producer speaks: 2 raises the epoch with every end.
    int16_t client_version = 0;

    [[nodiscard]] bool is(TransactionState which) const { return state == which; }
    /// Decided, with markers to be written.
    [[nodiscard]] bool is_ending() const {
        return is(TransactionState::prepare_commit) || is(TransactionState::prepare_abort);
    }
    bool operator==(const Transaction&) const = default;
};

/// `log_version`: the finalized transaction.version.
StateRecord transaction_record(const std::string& id,
                               const Transaction& transaction,
                               int16_t log_version);
StateRecord transaction_tombstone(const std::string& id);
/// The id, or nothing for a record of a type that is not known here.
Result<std::optional<std::string>> transactional_id(const StateRecord& record);
/// Errors: malformed, unsupported_version, corrupt (a state that no log has).
Result<Transaction> read_transaction(const Buffer& value);

}  // namespace ottla::coordinator
