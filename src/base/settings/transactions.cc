// SPDX-License-Identifier: Apache-2.0
// Broker settings: transactions and idempotent producers.
#include "base/settings/transactions.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kTransactionsRows[] = {
    {kAddPartitionsToTxnRetryBackoffMaxMs, int32, "100", "0..", kStatic,
     "How long a request of a transactional producer waits here for the markers of its "
     "transaction "
     "before, "
     "instead of being told to come again."},
    {"add.partitions.to.txn.retry.backoff.ms", int32, "20", "1..", kStatic, {}},
    {kProducerIdExpirationMs, int32, "86400000", "1..", kDynamic,
     "An idempotent producer silent for this long is forgotten."},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms",
     int32,
     "10000",
     "1..",
     kStatic,
     {}},
    {kTransactionMaxTimeoutMs, int32, "900000", "1..", kStatic,
     "The longest transaction.timeout.ms that a producer may ask for."},
    {kTransactionPartitionVerificationEnable, boolean, "true", "", kDynamic,
     "Whether a partition asks the coordinator before it takes the first records of a "
     "transaction "
     "from "
     "clients that add partitions themselves. Without it a late request may leave a "
     "transaction "
     "that "
     "nobody ends."},
    {kTransactionRemoveExpiredTransactionCleanupIntervalMs, int32, "3600000", "1..", kStatic,
     "How often transactional ids are looked through for those that nobody uses any more."},
    {"transaction.state.log.load.buffer.size", int32, "5242880", "1..", kStatic, {}},
    {kTransactionStateLogMinIsr, int32, "2", "1..", kStatic,
     "min.insync.replicas of __transaction_state when it is created; if it has fewer replicas, "
     "all of them are needed."},
    {kTransactionStateLogNumPartitions, int32, "50", "1..", kStatic,
     "Partitions of __transaction_state when it is created."},
    {kTransactionStateLogReplicationFactor, int16, "3", "1..", kStatic,
     "Replicas of __transaction_state when it is created; fewer as with "
     "offsets.topic.replication.factor."},
    {kTransactionStateLogSegmentBytes, int32, "104857600", "1..", kStatic,
     "segment.bytes of __transaction_state when it is created."},
    {"transaction.two.phase.commit.enable", boolean, "false", "", kStatic, {}},
    {kTransactionalIdExpirationMs, int32, "604800000", "1..", kStatic,
     "How long a transactional id is remembered after its last transaction."},
};

}  // namespace

std::span<const Setting> transactions_rows() { return kTransactionsRows; }

}  // namespace ottla::setting
