// SPDX-License-Identifier: Apache-2.0
// Broker settings: the metadata quorum.
#include "base/settings/quorum.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kQuorumRows[] = {
    {kBrokerHeartbeatIntervalMs, int32, "2000", "", kStatic,
     "The interval between a broker's heartbeats to the controllers. The active controller gets "
     "one at least every 100 ms."},
    {kBrokerSessionTimeoutMs, int32, "9000", "", kStatic,
     "A broker is fenced if the controller receives no heartbeat from it for this long, or "
     "immediately if it refuses connections. Unless this is set on the controller or on the "
     "broker, an Ottla broker gets a shorter timeout that adapts to the network's round-trip "
     "time."},
    {kClusterId, string, kUnset, "", kStatic,
     "The id with which empty log directories are formatted for a new cluster (also CLUSTER_ID in "
     "the environment); random if unset. Controllers that create a cluster together need the same "
     "id."},
    {"controller.quorum.append.linger.ms", int32, "25", "0..", kStatic, {}},
    {kControllerQuorumAutoJoinEnable, boolean, "false", "", kStatic,
     "Whether a controller that is not a voter adds itself to the quorum once it has caught up."},
    {kControllerQuorumBootstrapServers, list, "", "", kStatic,
     "A list of controllers as host:port. A node with empty log directories joins the cluster of "
     "the other controllers listed here."},
    {kControllerQuorumElectionBackoffMaxMs, int32, "1000", "0..", kStatic,
     "The maximum backoff before a controller retries a failed election."},
    {kControllerQuorumElectionTimeoutMs, int32, "1000", "0..", kStatic,
     "How long an election may take before a new one starts."},
    {"controller.quorum.fetch.max.bytes", int32, "1048576", "1..", kStatic, {}},
    {"controller.quorum.fetch.snapshot.max.bytes", int32, "1048576", "1..", kStatic, {}},
    {kControllerQuorumFetchTimeoutMs, int32, "2000", "0..", kStatic,
     "The leader of the metadata quorum is replaced if it does not respond for this long, or for "
     "about a third of it if it has been responding regularly."},
    {kControllerQuorumRequestTimeoutMs, int32, "2000", "0..", kStatic,
     "The timeout for requests between controllers."},
    {kControllerQuorumRetryBackoffMs, int32, "20", "0..", kStatic,
     "The backoff before a failed request to a controller is retried."},
    {kControllerQuorumVoters, list, "", "", kStatic,
     "The voters of a static quorum as id@host:port, identical on every node. To create a cluster "
     "with several voters, give them the same cluster.id."},
    {kControllerSocketTimeoutMs, int32, "30000", "", kStatic,
     "How long a broker waits for one response of the active controller before it replaces the "
     "connection."},
    {"initial.broker.registration.timeout.ms", int32, "60000", "", kStatic, {}},
    {kMetadataLogDir, string, kUnset, "", kStatic,
     "The directory of the metadata log; defaults to the first of log.dirs."},
    {kMetadataLogMaxRecordBytesBetweenSnapshots, int64, "20971520", "1..", kStatic,
     "The number of new bytes in the metadata log that triggers a snapshot."},
    {kMetadataLogMaxSnapshotIntervalMs, int64, "3600000", "0..", kStatic,
     "The time after which any new metadata triggers a snapshot; 0 disables time-based snapshots."},
    {kMetadataLogSegmentBytes, int32, "1073741824", "8388608..", kStatic,
     "The maximum size of a metadata log segment."},
    {kMetadataLogSegmentMs, int64, "604800000", "", kStatic,
     "The age at which a metadata log segment is rolled."},
    {kMetadataMaxIdleIntervalMs, int32, "500", "0..", kStatic,
     "The active controller writes a NoOpRecord when the metadata log has been idle so long; "
     "0: "
     "never. Unless this is set, it does so only while the cluster has a live broker of Apache "
     "Kafka or of an older Ottla."},
    {kMetadataMaxRetentionBytes, int64, "104857600", "", kStatic,
     "The total size of the metadata log and its snapshots above which the oldest are deleted."},
    {kMetadataMaxRetentionMs, int64, "604800000", "", kStatic,
     "The age at which a metadata snapshot is deleted, together with the log before the next "
     "snapshot."},
    {kOttlaAllowNewCluster, boolean, "true", "", kStatic,
     "Whether controllers with empty log directories may create a new cluster. Set it to false "
     "once the cluster exists: a controller that has lost its disk then waits for one that has the "
     "metadata, and a sole controller refuses to start."},
    {kOttlaNewClusterRequiresAllVoters, boolean, "false", "", kStatic,
     "Whether creating a cluster needs the votes of all of controller.quorum.voters, instead of a "
     "majority. Controllers that have lost their disks then cannot create a second cluster while "
     "one that has the metadata is down."},
    {kOttlaVotesWithoutLog, boolean, "false", "", kStatic,
     "Whether a static voter with an empty or incomplete metadata log (after a disk replacement) "
     "may vote before it has caught up with a leader. Set it to true only if the other voters are "
     "permanently lost: committed metadata that only they held is then lost too."},
};

}  // namespace

std::span<const Setting> quorum_rows() { return kQuorumRows; }

}  // namespace ottla::setting
