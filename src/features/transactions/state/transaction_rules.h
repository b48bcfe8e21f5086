// SPDX-License-Identifier: Apache-2.0
// What a coordinator decides about one transactional id, as functions: what is known and what is asked
// in, the answer and perhaps the next state out. They follow Apache Kafka 4.3 (KIP-98, KIP-360,
// KIP-890), its codes and their precedence included. Where Kafka answers "a transition is pending" a
// state is either written or not here, so that there is one reason less to come again.
//
// Epochs. InitProducerId raises the producer's epoch, and so does, from version 2 on, every end of a
// transaction; whoever has an older one is fenced. Clients use epochs up to 32766. The one above
// is the coordinator's, to end what is open; whoever comes then gets a new producer id.
// pure
#pragma once

#include "features/transactions/state/transaction.h"

namespace ottla::coordinator {

/// transaction.version that raises the epoch with every end.
inline constexpr int16_t kFirstRaisingEpochs = 2;

struct KnownTransaction {
    Transaction transaction;
    /// Whoever says that it goes on from this epoch asks for the second time, and hears the same again.
    ProducerEpoch last_epoch = kNoProducerEpoch;
    /// When the connection was made over which the open transaction was last added to.
    Instant connected{Duration::min()};
};

struct InitAsk {
    std::string id;
    int32_t timeout_ms = 0;
    /// What the producer goes on from; nothing: a new one, which fences whoever was before it.
    std::optional<ProducerIdentity> expected;
    /// An id that nobody has, once the answer asked for one.
    ProducerId fresh = kNoProducer;
};

struct AddAsk {
    std::string id;
    ProducerIdentity producer;
    PartitionNames partitions;
    /// Only whether they are part of the open transaction; nothing changes.
    bool verifies = false;
    int16_t version = 0;
    Instant connected{Duration::min()};
};

struct EndAsk {
    std::string id;
    ProducerIdentity producer;
    bool commits = false;
    int16_t version = 0;
    Instant connected{Duration::min()};
    ProducerId fresh = kNoProducer;
};

struct TransactionAnswer {
    ErrorCode error = ErrorCode::none;
    /// What the producer goes on with.
    ProducerIdentity producer;
    /// Ask again with a fresh producer id.
    bool wants_id = false;
    /// Ask again: what was in the way is over.
    bool again = false;
    /// Partitions that were looked for and are not part of the transaction.
    PartitionNames missing;
    /// A success that wrote nothing, because the request looks like a retry. In version 1 the
    /// requests of the producer's next transaction look the same to a deposed coordinator.
    bool assumes_retry = false;
    bool operator==(const TransactionAnswer&) const = default;
};

struct Decision {
    TransactionAnswer answer;
    /// To be written; the answer is given once that is committed.
    std::optional<Transaction> next;
    /// KnownTransaction::last_epoch of a next state that is empty.
    ProducerEpoch continues = kNoProducerEpoch;
    /// The markers of the transaction before are not written yet: concurrent_transactions for now.
    bool is_busy = false;
};

/// `known`: null when the id is new. `version`: the finalized transaction.version.
Decision decide(const KnownTransaction* known, const InitAsk& ask, int16_t version, WallTime now);
Decision decide(const KnownTransaction* known, const AddAsk& ask, WallTime now);
Decision decide(const KnownTransaction* known, const EndAsk& ask, WallTime now);

/// The coordinator aborts what is open, and fences whoever opened it.
Transaction abort_by_coordinator(const Transaction& open, int16_t version, WallTime now);
/// Every marker is written.
Transaction complete(const Transaction& ending, WallTime now);
/// KnownTransaction::last_epoch behind a state that is not empty.
ProducerEpoch last_epoch(const KnownTransaction& before, const Transaction& next);

}  // namespace ottla::coordinator
