// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in quorum.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kBrokerHeartbeatIntervalMs{"broker.heartbeat.interval.ms"};
inline constexpr NumberKey kBrokerSessionTimeoutMs{"broker.session.timeout.ms"};
inline constexpr TextKey kClusterId{"cluster.id"};
inline constexpr FlagKey kControllerQuorumAutoJoinEnable{"controller.quorum.auto.join.enable"};
inline constexpr ListKey kControllerQuorumBootstrapServers{"controller.quorum.bootstrap.servers"};
inline constexpr NumberKey kControllerQuorumElectionBackoffMaxMs{
    "controller.quorum.election.backoff.max.ms"};
inline constexpr NumberKey kControllerQuorumElectionTimeoutMs{
    "controller.quorum.election.timeout.ms"};
inline constexpr NumberKey kControllerQuorumFetchTimeoutMs{"controller.quorum.fetch.timeout.ms"};
inline constexpr NumberKey kControllerQuorumRequestTimeoutMs{
    "controller.quorum.request.timeout.ms"};
inline constexpr NumberKey kControllerQuorumRetryBackoffMs{"controller.quorum.retry.backoff.ms"};
inline constexpr ListKey kControllerQuorumVoters{"controller.quorum.voters"};
inline constexpr NumberKey kControllerSocketTimeoutMs{"controller.socket.timeout.ms"};
inline constexpr TextKey kMetadataLogDir{"metadata.log.dir"};
inline constexpr NumberKey kMetadataLogMaxRecordBytesBetweenSnapshots{
    "metadata.log.max.record.bytes.between.snapshots"};
inline constexpr NumberKey kMetadataLogMaxSnapshotIntervalMs{
    "metadata.log.max.snapshot.interval.ms"};
inline constexpr NumberKey kMetadataLogSegmentBytes{"metadata.log.segment.bytes"};
inline constexpr NumberKey kMetadataLogSegmentMs{"metadata.log.segment.ms"};
inline constexpr NumberKey kMetadataMaxIdleIntervalMs{"metadata.max.idle.interval.ms"};
inline constexpr NumberKey kMetadataMaxRetentionBytes{"metadata.max.retention.bytes"};
inline constexpr NumberKey kMetadataMaxRetentionMs{"metadata.max.retention.ms"};
inline constexpr FlagKey kOttlaAllowNewCluster{"ottla.allow.new.cluster"};
inline constexpr FlagKey kOttlaNewClusterRequiresAllVoters{"ottla.new.cluster.requires.all.voters"};
inline constexpr FlagKey kOttlaVotesWithoutLog{"ottla.votes.without.log"};

}  // namespace ottla::setting
