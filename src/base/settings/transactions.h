// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in transactions.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kAddPartitionsToTxnRetryBackoffMaxMs{
    "add.partitions.to.txn.retry.backoff.max.ms"};
inline constexpr NumberKey kProducerIdExpirationMs{"producer.id.expiration.ms"};
inline constexpr NumberKey kTransactionMaxTimeoutMs{"transaction.max.timeout.ms"};
inline constexpr FlagKey kTransactionPartitionVerificationEnable{
    "transaction.partition.verification.enable"};
inline constexpr NumberKey kTransactionRemoveExpiredTransactionCleanupIntervalMs{
    "transaction.remove.expired.transaction.cleanup.interval.ms"};
inline constexpr NumberKey kTransactionStateLogMinIsr{"transaction.state.log.min.isr"};
inline constexpr NumberKey kTransactionStateLogNumPartitions{
    "transaction.state.log.num.partitions"};
inline constexpr NumberKey kTransactionStateLogReplicationFactor{
    "transaction.state.log.replication.factor"};
inline constexpr NumberKey kTransactionStateLogSegmentBytes{"transaction.state.log.segment.bytes"};
inline constexpr NumberKey kTransactionalIdExpirationMs{"transactional.id.expiration.ms"};

}  // namespace ottla::setting
