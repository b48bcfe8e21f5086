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
     "ottla.shards says how many threads there are."},
    {kBrokerId, int32, "-1", "", kStatic, "The older name of node.id."},
    {kBrokerRack, string, kUnset, "", kStatic, "Rack of this node, as metadata tells it."},
    {"config.providers", list, "", "", kStatic,
     "Names of sources to which values like ${env:NAME} refer; config.providers.NAME.class "
     "says "
     "what each is."},
    {"kafka.metrics.polling.interval.secs", int32, "10", "1..", kStatic, {}},
    {"kafka.metrics.reporters", list, "", "", kStatic, {}},
    {"metric.reporters", list, "org.apache.kafka.common.metrics.JmxReporter", "", kDynamic, {}},
    {"metrics.num.samples", int32, "2", "1..", kStatic, {}},
    {"metrics.recording.level", string, "INFO", "", kStatic, {}},
    {"metrics.sample.window.ms", int64, "30000", "1..", kStatic, {}},
    {kNodeId, int32, "1", "0..", kStatic, "Id of this node."},
    {"num.io.threads",
     int32,
     "8",
     "1..",
     kDynamic,
     {},
     "ottla.shards says how many threads there are."},
    {"num.network.threads",
     int32,
     "3",
     "1..",
     kDynamic,
     {},
     "ottla.shards says how many threads there are."},
    {kOttlaCoreDumps, boolean, "false", "", kStatic,
     "Lets a crash leave a core file, with the passwords, keys and records that were in "
     "memory."},
    {kOttlaMemoryBytes, int64, "0", "0..", kStatic,
     "Memory for buffers: hot tail, requests and answers take a quarter each, indexes of "
     "closed "
     "segments "
     "1/32; 0 takes half of what the "
     "machine or its control group allows, but no more than is of use."},
    {kOttlaOpenFiles, int32, "0", "0..", kStatic,
     "Files and connections that the process may have open; 0 is its hard limit (ulimit -Hn). "
     "Segment files get 256 and half of what exceeds 4096, and the least recently used are "
     "closed; "
     "a limit of 4096 serves more than 3000 connections."},
    {kOttlaShards, int32, "0", "0..64", kStatic,
     "Threads that own partitions and connections; 0 is one for each core that the CPU "
     "affinity and "
     "the cgroup quota allow, at most 8."},
    {kProcessRoles, list, "broker,controller", "broker|controller", kStatic,
     "broker (serves clients), controller (may lead the metadata quorum) or both."},
    {"telemetry.max.bytes", int32, "1048576", "1..", kStatic, {}},
};

}  // namespace

std::span<const Setting> process_rows() { return kProcessRows; }

}  // namespace ottla::setting
