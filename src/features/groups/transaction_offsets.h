// SPDX-License-Identifier: Apache-2.0
// Offsets of a group as a part of a transaction: they count when it is committed (TxnOffsetCommit).
#pragma once

#include "features/transactions/transaction_entry.h"
#include "protocol/txn_offset_commit.h"

namespace ottla::broker {

/// On the shard that leads `key`, the group's partition of `__consumer_offsets`. Like any other partition it
/// becomes part of the transaction before anything is written there. Errors are the group coordinator's, and
/// those of transaction_entry.h.
Task<Result<protocol::TxnOffsetCommitResponse>> commit_in_transaction(
    Shard& shard,
    PartitionKey key,
    TransactionTermsPtr terms,
    int16_t version,
    protocol::TxnOffsetCommitRequest request);

}  // namespace ottla::broker
