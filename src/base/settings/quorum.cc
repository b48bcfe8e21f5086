// SPDX-License-Identifier: Apache-2.0
// Broker settings: the metadata quorum.
#include "base/settings/quorum.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kQuorumRows[] = {
    {kBrokerHeartbeatIntervalMs, int32, "2000", "", kStatic,
     "How often a broker tells the controllers that it lives; the active one at least every "
     "100 "
     "ms."},
    {kBrokerSessionTimeoutMs, int32, "9000", "", kStatic,
     "A broker that the controller has not heard for so long is fenced; one that refuses "
     "connections, at once. Unless this is set, on the controller or else on the broker, an "
     "Ottla "
     "broker gets a shorter timeout that follows the network's round trip."},
    {kClusterId, string, kUnset, "", kStatic,
     "Id of the cluster that a node founds in empty log directories, also as CLUSTER_ID in the "
     "environment; unset: a random one. Several founders need the same."},
    {"controller.quorum.append.linger.ms", int32, "25", "0..", kStatic, {}},
    {kControllerQuorumAutoJoinEnable, boolean, "false", "", kStatic,
     "A controller that is no voter becomes one by itself, once it has caught up."},
    {kControllerQuorumBootstrapServers, list, "", "", kStatic,
     "Controllers, host:port. A node with empty directories joins the cluster of those that "
     "are "
     "not itself."},
    {kControllerQuorumElectionBackoffMaxMs, int32, "1000", "0..", kStatic,
     "Longest pause of a controller that was not elected."},
    {kControllerQuorumElectionTimeoutMs, int32, "1000", "0..", kStatic,
     "How long an election may take before another one begins."},
    {"controller.quorum.fetch.max.bytes", int32, "1048576", "1..", kStatic, {}},
    {"controller.quorum.fetch.snapshot.max.bytes", int32, "1048576", "1..", kStatic, {}},
    {kControllerQuorumFetchTimeoutMs, int32, "2000", "0..", kStatic,
     "A leader of the metadata quorum that is silent for so long is replaced; one that has "
     "answered regularly, after about a third of it."},
    {kControllerQuorumRequestTimeoutMs, int32, "2000", "0..", kStatic,
     "How long controllers wait for each other's answers."},
    {kControllerQuorumRetryBackoffMs, int32, "20", "0..", kStatic,
     "Pause before a controller is asked again that did not answer."},
    {kControllerQuorumVoters, list, "", "", kStatic,
     "The controllers of a static quorum, id@host:port, the same on every node. Several found "
     "a "
     "cluster together, "
     "with one cluster.id."},
    {kControllerSocketTimeoutMs, int32, "30000", "", kStatic,
     "How long a broker waits for one response of the active controller before it replaces the "
     "connection."},
    {"initial.broker.registration.timeout.ms", int32, "60000", "", kStatic, {}},
    {kMetadataLogDir, string, kUnset, "", kStatic,
     "Directory of the metadata log; unset: the first of log.dirs."},
    {kMetadataLogMaxRecordBytesBetweenSnapshots, int64, "20971520", "1..", kStatic,
     "Bytes of new metadata after which the metadata log gets a snapshot."},
    {kMetadataLogMaxSnapshotIntervalMs, int64, "3600000", "0..", kStatic,
     "Time after which any new metadata leads to a snapshot; 0: only its bytes do."},
    {kMetadataLogSegmentBytes, int32, "1073741824", "8388608..", kStatic,
     "Largest segment file of the metadata log."},
    {kMetadataLogSegmentMs, int64, "604800000", "", kStatic,
     "Time after which the metadata log begins another segment."},
    {kMetadataMaxIdleIntervalMs, int32, "500", "0..", kStatic,
     "The active controller writes a NoOpRecord when the metadata log has been idle so long; "
     "0: "
     "never. Unless this is set, it does so only while the cluster has a live broker of Apache "
     "Kafka or of an older Ottla."},
    {kMetadataMaxRetentionBytes, int64, "104857600", "", kStatic,
     "Beyond this size of the metadata log and its snapshots the oldest go."},
    {kMetadataMaxRetentionMs, int64, "604800000", "", kStatic,
     "Age beyond which snapshots of the metadata log go, with what precedes the next."},
    {kOttlaAllowNewCluster, boolean, "true", "", kStatic,
     "Whether controllers with empty log directories may found a new cluster. Set it to false "
     "once "
     "the cluster exists: a controller that has lost its disk then waits for one that has the "
     "metadata, and a sole controller refuses to start."},
    {kOttlaVotesWithoutLog, boolean, "false", "", kStatic,
     "A voter of controller.quorum.voters whose metadata log is empty, because its disk was "
     "replaced, votes for no "
     "controller that has one before it has caught up with a leader. true: it votes at once, "
     "because the other voters "
     "are gone for good, and with them perhaps what only they had."},
};

}  // namespace

std::span<const Setting> quorum_rows() { return kQuorumRows; }

}  // namespace ottla::setting
