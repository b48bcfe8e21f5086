// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in replication.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kAutoLeaderRebalanceEnable{"auto.leader.rebalance.enable"};
inline constexpr FlagKey kControlledShutdownEnable{"controlled.shutdown.enable"};
inline constexpr NumberKey kFollowerReplicationThrottledRate{"follower.replication.throttled.rate"};
inline constexpr NumberKey kLeaderImbalanceCheckIntervalSeconds{
    "leader.imbalance.check.interval.seconds"};
inline constexpr NumberKey kLeaderReplicationThrottledRate{"leader.replication.throttled.rate"};
inline constexpr NumberKey kMinInsyncReplicas{"min.insync.replicas"};
inline constexpr NumberKey kOttlaAddressChangeDelayMs{"ottla.address.change.delay.ms"};
inline constexpr NumberKey kReplicaAlterLogDirsIoMaxBytesPerSecond{
    "replica.alter.log.dirs.io.max.bytes.per.second"};
inline constexpr NumberKey kReplicaFetchBackoffMs{"replica.fetch.backoff.ms"};
inline constexpr NumberKey kReplicaFetchMaxBytes{"replica.fetch.max.bytes"};
inline constexpr NumberKey kReplicaFetchMinBytes{"replica.fetch.min.bytes"};
inline constexpr NumberKey kReplicaFetchResponseMaxBytes{"replica.fetch.response.max.bytes"};
inline constexpr NumberKey kReplicaFetchWaitMaxMs{"replica.fetch.wait.max.ms"};
inline constexpr NumberKey kReplicaLagTimeMaxMs{"replica.lag.time.max.ms"};
inline constexpr TextKey kReplicaSelectorClass{"replica.selector.class"};
inline constexpr NumberKey kReplicaSocketReceiveBufferBytes{"replica.socket.receive.buffer.bytes"};
inline constexpr NumberKey kReplicaSocketTimeoutMs{"replica.socket.timeout.ms"};
inline constexpr NumberKey kReplicationQuotaWindowNum{"replication.quota.window.num"};
inline constexpr NumberKey kReplicationQuotaWindowSizeSeconds{
    "replication.quota.window.size.seconds"};
inline constexpr FlagKey kUncleanLeaderElectionEnable{"unclean.leader.election.enable"};

}  // namespace ottla::setting
