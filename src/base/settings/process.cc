// SPDX-License-Identifier: Apache-2.0
// Broker settings: the node and its process.
#include "base/settings/process.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kProcessRows[] = {
    {"background.threads",
     int32,
     "10",
     "1..",
     kDynamic,
     {},
     "The number of threads is set by ottla.shards."},
    {kBrokerId, int32, "-1", "", kStatic, "The older name of node.id."},
    {kBrokerRack, string, kUnset, "", kStatic, "The rack of this node, as reported in metadata."},
    {"config.providers", list, "", "", kStatic,
     "The names of the config providers that values such as ${env:NAME} refer to; "
     "config.providers.NAME.class sets the type of each."},
    {"kafka.metrics.polling.interval.secs", int32, "10", "1..", kStatic, {}},
    {"kafka.metrics.reporters", list, "", "", kStatic, {}},
    {"metric.reporters", list, "org.apache.kafka.common.metrics.JmxReporter", "", kDynamic, {}},
    {"metrics.num.samples", int32, "2", "1..", kStatic, {}},
    {"metrics.recording.level", string, "INFO", "", kStatic, {}},
    {"metrics.sample.window.ms", int64, "30000", "1..", kStatic, {}},
    {kNodeId, int32, "1", "0..", kStatic, "The id of this node, unique in the cluster."},
    {"num.io.threads",
     int32,
     "8",
     "1..",
     kDynamic,
     {},
     "The number of threads is set by ottla.shards."},
    {"num.network.threads",
     int32,
     "3",
     "1..",
     kDynamic,
     {},
     "The number of threads is set by ottla.shards."},
    {kOttlaCoreDumps, boolean, "false", "", kStatic,
     "Whether a crash may write a core dump, which contains the passwords, keys and records that "
     "were in memory."},
    {kOttlaEnvironmentEnable, boolean, "true", "", kStatic,
     "Whether KAFKA_* variables, CLUSTER_ID and RP_BOOTSTRAP_USER are settings. KAFKA_OPTS and "
     "config.providers apply in any case. It cannot be false in the container image."},
    {kOttlaMemoryBytes, int64, "0", "0..", kStatic,
     "The memory for buffers: a quarter each for recently written records, requests and responses, "
     "and 1/32 for the indexes of closed segments. 0 uses half of the machine's or cgroup's "
     "memory, up to the amount that is useful."},
    {kOttlaOpenFiles, int32, "0", "0..", kStatic,
     "The maximum number of open files and connections; 0 uses the hard limit (ulimit -Hn). "
     "Segment files get 256 plus half of what exceeds 4096, and the least recently used are "
     "closed. A limit of 4096 allows more than 3000 connections."},
    {kOttlaShardTimeoutMs, int32, "5000", "0..", kStatic,
     "If a shard does not respond for this long, a broker that shares an ISR with another asks to "
     "be fenced until it does. 0 disables the check."},
    {kOttlaShards, int32, "0", "0..64", kStatic,
     "The number of threads that own partitions and connections; 0 means one per core that the CPU "
     "affinity and the cgroup quota allow, at most 8."},
    {kProcessRoles, list, "broker,controller", "broker|controller", kStatic,
     "broker (serves clients), controller (may lead the metadata quorum) or both."},
};

}  // namespace

std::span<const Setting> process_rows() { return kProcessRows; }

}  // namespace ottla::setting
