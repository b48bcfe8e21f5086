// SPDX-License-Identifier: Apache-2.0
// Broker settings: transactions and idempotent producers.
#include "base/settings/transactions.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kTransactionsRows[] = {
    {kAddPartitionsToTxnRetryBackoffMaxMs, int32, "100", "0..", kStatic,
     "How long a transactional producer's request waits on the broker for the markers of its "
     "previous transaction before it fails with a retriable error."},
    {"add.partitions.to.txn.retry.backoff.ms", int32, "20", "1..", kStatic, {}},
    {kProducerIdExpirationMs, int32, "86400000", "1..", kDynamic,
     "The state of an idempotent producer expires after it has been idle for this long."},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms",
     int32,
     "10000",
     "1..",
     kStatic,
     {}},
    {kTransactionMaxTimeoutMs, int32, "900000", "1..", kStatic,
     "The maximum transaction.timeout.ms that a producer may request."},
    {kTransactionPartitionVerificationEnable, boolean, "true", "", kDynamic,
     "Whether a partition verifies with the coordinator that it belongs to a transaction before it "
     "accepts the first records from a client that adds partitions itself. Without this check, a "
     "delayed request can leave a hanging transaction."},
    {kTransactionRemoveExpiredTransactionCleanupIntervalMs, int32, "3600000", "1..", kStatic,
     "How often the coordinator checks for expired transactional ids."},
    {"transaction.state.log.load.buffer.size", int32, "5242880", "1..", kStatic, {}},
    {kTransactionStateLogMinIsr, int32, "2", "1..", kStatic,
     "The min.insync.replicas with which __transaction_state is created. If the topic has fewer "
     "replicas, all of them are required."},
    {kTransactionStateLogNumPartitions, int32, "50", "1..", kStatic,
     "The number of partitions with which __transaction_state is created."},
    {kTransactionStateLogReplicationFactor, int16, "3", "1..", kStatic,
     "The replication factor with which __transaction_state is created, limited in the same way as "
     "offsets.topic.replication.factor."},
    {kTransactionStateLogSegmentBytes, int32, "104857600", "1..", kStatic,
     "The segment.bytes with which __transaction_state is created."},
    {"transaction.two.phase.commit.enable", boolean, "false", "", kStatic, {}},
    {kTransactionalIdExpirationMs, int32, "604800000", "1..", kStatic,
     "How long a transactional id is kept after its last transaction."},
};

}  // namespace

std::span<const Setting> transactions_rows() { return kTransactionsRows; }

}  // namespace ottla::setting
