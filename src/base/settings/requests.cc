// SPDX-License-Identifier: Apache-2.0
// Broker settings: topics and requests.
#include "base/settings/requests.h"

#include "base/settings/startup.h"
#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kRequestsRows[] = {
    {kAutoCreateTopicsEnable, boolean, "true", "", kStatic,
     "Whether a Metadata request for an unknown topic creates the topic."},
    {kDefaultReplicationFactor, int32, "1", "", kStatic,
     "The replication factor of topics that are created automatically or with a replication factor "
     "of -1."},
    {"delete.records.purgatory.purge.interval.requests",
     int32,
     "1",
     "",
     kStatic,
     {},
     "There is no purgatory to purge: completed requests are removed immediately."},
    {kDeleteTopicEnable, boolean, "true", "", kStatic, "Whether topics may be deleted."},
    {kFetchMaxBytes, int32, "57671680", "1024..", kStatic, "The maximum size of a Fetch response."},
    {"fetch.purgatory.purge.interval.requests",
     int32,
     "1000",
     "",
     kStatic,
     {},
     "There is no purgatory to purge: completed requests are removed immediately."},
    {"max.decompressed.message.bytes", int32, "2147483639", "1..2147483639", kDynamic,
     "The maximum size of a record in a compressed batch, after decompression."},
    {kMaxIncrementalFetchSessionCacheSlots, int32, "1000", "0..", kStatic,
     "The maximum number of cached fetch sessions, also limited by memory. Clients without a "
     "session send full fetch requests."},
    {kMaxRequestPartitionSizeLimit, int32, "2000", "1..", kStatic,
     "The maximum number of partitions in a DescribeTopicPartitions response."},
    {"message.max.bytes", int32, "1048588", "0..", kDynamic,
     "The maximum size of a record batch, after compression."},
    {kNumPartitions, int32, "1", "1..", kStatic,
     "The number of partitions of topics that are created automatically or with a partition count "
     "of -1."},
    {kOttlaCreateTopics, string, "", "", kStatic,
     "Topics that a broker creates at its start if they do not exist, as "
     "NAME:PARTITIONS:REPLICAS[:CLEANUP_POLICY] with ';' between them."},
    {"producer.purgatory.purge.interval.requests",
     int32,
     "1000",
     "",
     kStatic,
     {},
     "There is no purgatory to purge: completed requests are removed immediately."},
    {kQueuedMaxRequestBytes, int64, "-1", "", kStatic,
     "The memory limit for requests, if lower than their share of ottla.memory.bytes; -1 means no "
     "separate limit."},
    {kQueuedMaxRequests, int32, "500", "1..", kStatic,
     "The maximum number of requests in flight on one connection."},
    {kRequestTimeoutMs, int32, "30000", "", kStatic,
     "How long a broker waits for the response to a transaction request to another broker, and "
     "for "
     "a request to the active controller, retries included."},
};

}  // namespace

std::span<const Setting> requests_rows() { return kRequestsRows; }

}  // namespace ottla::setting
