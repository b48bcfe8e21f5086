// SPDX-License-Identifier: Apache-2.0
// Broker settings: topics and requests.
#include "base/settings/requests.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kRequestsRows[] = {
    {kAutoCreateTopicsEnable, boolean, "true", "", kStatic,
     "A metadata request for an unknown topic creates it."},
    {kDefaultReplicationFactor, int32, "1", "", kStatic,
     "Replicas of a topic created with -1 or automatically."},
    {"delete.records.purgatory.purge.interval.requests",
     int32,
     "1",
     "",
     kStatic,
     {},
     "What waits takes no place that would have to be swept."},
    {kDeleteTopicEnable, boolean, "true", "", kStatic, "Whether topics may be deleted."},
    {kFetchMaxBytes, int32, "57671680", "1024..", kStatic, "Most bytes of one fetch answer."},
    {"fetch.purgatory.purge.interval.requests",
     int32,
     "1000",
     "",
     kStatic,
     {},
     "What waits takes no place that would have to be swept."},
    {"max.decompressed.message.bytes", int32, "2147483639", "1..2147483639", kDynamic,
     "Largest record accepted in a compressed batch, after decompression."},
    {kMaxIncrementalFetchSessionCacheSlots, int32, "1000", "0..", kStatic,
     "Fetch sessions kept, as long as memory allows; others fetch in full."},
    {kMaxRequestPartitionSizeLimit, int32, "2000", "1..", kStatic,
     "Most partitions in one answer to DescribeTopicPartitions."},
    {"message.max.bytes", int32, "1048588", "0..", kDynamic, "Largest batch accepted, as stored."},
    {kNumPartitions, int32, "1", "1..", kStatic,
     "Partitions of a topic created with -1 or automatically."},
    {"producer.purgatory.purge.interval.requests",
     int32,
     "1000",
     "",
     kStatic,
     {},
     "What waits takes no place that would have to be swept."},
    {kQueuedMaxRequestBytes, int64, "-1", "", kStatic,
     "Memory for requests, if it is less than the memory budget gives; -1: no limit of its "
     "own."},
    {kQueuedMaxRequests, int32, "500", "1..", kStatic,
     "Most requests in flight on one connection."},
    {kRequestTimeoutMs, int32, "30000", "", kStatic,
     "How long a broker waits for the response to a transaction request to another broker, and "
     "for "
     "a request to the active controller, retries included."},
};

}  // namespace

std::span<const Setting> requests_rows() { return kRequestsRows; }

}  // namespace ottla::setting
