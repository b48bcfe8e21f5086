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
     "Whether leadership automatically returns to the preferred replica once it is in sync."},
    {kControlledShutdownEnable, boolean, "true", "", kStatic,
     "Whether a broker moves its leaderships to other brokers before it shuts down."},
    {kFollowerReplicationThrottledRate, int64, "9223372036854775807", "0..", kDynamic,
     "The limit, in bytes per second, at which this broker fetches the replicas in "
     "follower.replication.throttled.replicas."},
    {kLeaderImbalanceCheckIntervalSeconds, int64, "300", "1..", kStatic,
     "How often the controller checks for partitions whose leadership should return to the "
     "preferred replica. Unless this is set, a restarted broker also gets its leaderships back a "
     "few seconds after it is in sync."},
    {kLeaderReplicationThrottledRate, int64, "9223372036854775807", "0..", kDynamic,
     "The limit, in bytes per second, at which this broker serves followers of the replicas in "
     "leader.replication.throttled.replicas."},
    {kMinInsyncReplicas, int32, "1", "1..", kDynamic,
     "The minimum number of in-sync replicas for a write with acks=all to succeed."},
    {"num.replica.alter.log.dirs.threads", int32, kUnset, "", kStatic, {}},
    {"num.replica.fetchers",
     int32,
     "1",
     "1..",
     kDynamic,
     {},
     "Each shard has its own fetcher for each leader."},
    {kOttlaAddressChangeDelayMs, int32, "60000", "0..", kStatic,
     "How long DNS servers and clients together may cache this broker's old IP address. If it "
     "starts under its name at another address, it is not ready for this long, and leads only "
     "partitions that no other broker can lead."},
    {kReplicaAlterLogDirsIoMaxBytesPerSecond, int64, "9223372036854775807", "0..", kDynamic,
     "The limit, in bytes per second, for all moves between this broker's log directories."},
    {kReplicaFetchBackoffMs, int32, "1000", "0..", kStatic,
     "The maximum backoff of a follower after a fetch error for a partition."},
    {kReplicaFetchMaxBytes, int32, "1048576", "0..", kStatic,
     "The maximum bytes that a follower fetches per partition and request. The first batch is "
     "returned even if it is larger."},
    {kReplicaFetchMinBytes, int32, "1", "", kStatic,
     "A leader responds to a follower's fetch when this many bytes are available, or after "
     "replica.fetch.wait.max.ms."},
    {kReplicaFetchResponseMaxBytes, int32, "10485760", "0..", kStatic,
     "The maximum bytes that a follower's shard fetches from one leader in one request."},
    {kReplicaFetchWaitMaxMs, int32, "500", "", kStatic,
     "The maximum time that a follower's fetch waits at the leader for new records."},
    {"replica.high.watermark.checkpoint.interval.ms", int64, "5000", "", kStatic, {}},
    {kReplicaLagTimeMaxMs, int64, "30000", "", kStatic,
     "A follower that has not caught up for this long is removed from the ISR."},
    {kReplicaSelectorClass, string, kUnset, "", kStatic,
     "Set it to Kafka's RackAwareReplicaSelector to let consumers fetch from a replica in their "
     "rack."},
    {kReplicaSocketReceiveBufferBytes, int32, "65536", "", kStatic,
     "The SO_RCVBUF of connections to other nodes, limited by net.core.rmem_max. "
     "Unless it is set to a positive value, the kernel adapts the buffer to each connection."},
    {kReplicaSocketTimeoutMs, int32, "30000", "", kStatic,
     "How long a follower waits for an overdue fetch response."},
    {kReplicationQuotaWindowNum, int32, "11", "1..", kStatic,
     "The number of windows over which replication throttle rates are measured."},
    {kReplicationQuotaWindowSizeSeconds, int32, "1", "1..", kStatic,
     "The length of one replication quota window."},
    {kUncleanLeaderElectionEnable, boolean, "false", "", kDynamic,
     "Whether an out-of-sync replica may become leader when no in-sync or eligible replica is "
     "available. Acknowledged records may then be lost."},
};

}  // namespace

std::span<const Setting> replication_rows() { return kReplicationRows; }

}  // namespace ottla::setting
