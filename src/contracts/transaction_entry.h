// SPDX-License-Identifier: Apache-2.0
// How the records of a transaction get into a partition (KIP-890). A producer's first batch there waits
// until the transaction's coordinator knows about the partition: older clients have told it themselves and it
// is only asked, newer ones leave that to us. What the producer sends meanwhile waits behind it.
//
// One question for all partitions of a request on this shard, one producer's questions in order
// (features/produce/append_queue.h).
//
// Implemented by features/transactions.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "coordinator/producer_identity.h"
#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "records/control.h"
#include "shard/placement.h"

namespace ottla::broker {

class PartitionTable;

/// By the version of the request.
enum class TransactionEntry : uint8_t {
    verify,  ///< the client has added the partition (Produce up to v10, TxnOffsetCommit up to v3)
    verify_or_abort,  ///< and it knows TRANSACTION_ABORTABLE (v11, v4)
    add,              ///< the first records add it (v12, v5)
};

struct TransactionTerms {
    std::string id;
    TransactionEntry entry = TransactionEntry::verify;
};
/// Null for records that belong to no transaction.
using TransactionTermsPtr = std::shared_ptr<const TransactionTerms>;

bool is_transactional(const std::optional<Buffer>& records);

/// A partition that was asked about.
struct Admission {
    PartitionKey key;
    uint64_t question = 0;
    /// none: the producer's records may enter, until end_admissions is called or its transaction ends.
    ErrorCode code = ErrorCode::none;
};
/// Writes the markers for an internal topic whose log belongs to a coordinator.
class MarkerWriter {
public:
    /// Returns once the marker is committed in that partition.
    virtual Task<Status> end_transaction(PartitionKey key, TransactionMarker marker) = 0;

protected:
    ~MarkerWriter() = default;
};

class TransactionAdmission {
public:
    /// Of partitions that this shard owns. Codes as clients of that entry know them; those of the coordinator
    /// itself are given as they are.
    virtual Task<std::vector<Admission>> admit(TransactionTermsPtr terms,
                                               coordinator::ProducerIdentity producer,
                                               std::vector<PartitionKey> keys) = 0;
    /// Before the shards run.
    virtual void route_markers(std::string_view topic, MarkerWriter& writer) = 0;

protected:
    ~TransactionAdmission() = default;
};

void end_admissions(const PartitionTable& partitions,
                    ProducerId producer,
                    const std::vector<Admission>& admissions);

}  // namespace ottla::broker
