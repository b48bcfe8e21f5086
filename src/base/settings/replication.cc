// SPDX-License-Identifier: Apache-2.0
// Broker settings: replication and leadership.
#include "base/settings/replication.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kReplicationRows[] = {
    {"alter.log.dirs.replication.quota.window.num", int32, "11", "1..", kStatic, {}},
    {"alter.log.dirs.replication.quota.window.size.seconds", int32, "1", "1..", kStatic, {}},
    {kAutoLeaderRebalanceEnable, boolean, "true", "", kStatic,
     "Preferred replicas lead again by themselves once they are in sync."},
    {kControlledShutdownEnable, boolean, "true", "", kStatic,
     "A broker that stops has others lead first what it leads."},
    {kFollowerReplicationThrottledRate, int64, "9223372036854775807", "0..", kDynamic,
     "Bytes a second that this broker fetches of the replicas that their topics throttle."},
    {kLeaderImbalanceCheckIntervalSeconds, int64, "300", "1..", kStatic,
     "How often it is checked which partitions the preferred replica should lead again."},
    {kLeaderReplicationThrottledRate, int64, "9223372036854775807", "0..", kDynamic,
     "Bytes a second that others fetch here of the replicas that their topics throttle."},
    {kMinInsyncReplicas, int32, "1", "1..", kDynamic, "In-sync replicas that acks=all needs."},
    {"num.replica.alter.log.dirs.threads", int32, kUnset, "", kStatic, {}},
    {"num.replica.fetchers",
     int32,
     "1",
     "1..",
     kDynamic,
     {},
     "Each shard fetches from each leader by itself."},
    {"replica.alter.log.dirs.io.max.bytes.per.second",
     int64,
     "9223372036854775807",
     "0..",
     kDynamic,
     {}},
    {kReplicaFetchBackoffMs, int32, "1000", "0..", kStatic,
     "The longest rest of a follower from a partition that its leader refuses."},
    {kReplicaFetchMaxBytes, int32, "1048576", "0..", kStatic,
     "What a follower fetches of one partition at a time; the first batch comes whatever its "
     "size."},
    {kReplicaFetchMinBytes, int32, "1", "", kStatic,
     "A leader answers a follower once so much is there, or replica.fetch.wait.max.ms is "
     "over."},
    {kReplicaFetchResponseMaxBytes, int32, "10485760", "0..", kStatic,
     "What a follower's shard fetches of one leader at a time."},
    {kReplicaFetchWaitMaxMs, int32, "500", "", kStatic,
     "How long a follower waits at its leader while nothing is written."},
    {"replica.high.watermark.checkpoint.interval.ms", int64, "5000", "", kStatic, {}},
    {kReplicaLagTimeMaxMs, int64, "30000", "", kStatic,
     "A follower that has not caught up for so long leaves the ISR."},
    {kReplicaSelectorClass, string, kUnset, "", kStatic,
     "With Kafka's RackAwareReplicaSelector consumers read from a replica in their rack."},
    {"replica.socket.receive.buffer.bytes", int32, "65536", "", kStatic, {}},
    {kReplicaSocketTimeoutMs, int32, "30000", "", kStatic,
     "How long a follower waits for an answer that is due."},
    {kReplicationQuotaWindowNum, int32, "11", "1..", kStatic,
     "Time windows over which the rates of throttled replicas are measured."},
    {kReplicationQuotaWindowSizeSeconds, int32, "1", "1..", kStatic, "Length of each of them."},
    {kUncleanLeaderElectionEnable, boolean, "false", "", kDynamic,
     "A replica that is not in sync may lead when nobody else can: records may be lost."},
};

}  // namespace

std::span<const Setting> replication_rows() { return kReplicationRows; }

}  // namespace ottla::setting
