// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in requests.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kAutoCreateTopicsEnable{"auto.create.topics.enable"};
inline constexpr NumberKey kDefaultReplicationFactor{"default.replication.factor"};
inline constexpr FlagKey kDeleteTopicEnable{"delete.topic.enable"};
inline constexpr NumberKey kFetchMaxBytes{"fetch.max.bytes"};
inline constexpr NumberKey kMaxIncrementalFetchSessionCacheSlots{
    "max.incremental.fetch.session.cache.slots"};
inline constexpr NumberKey kMaxRequestPartitionSizeLimit{"max.request.partition.size.limit"};
inline constexpr NumberKey kNumPartitions{"num.partitions"};
inline constexpr NumberKey kQueuedMaxRequestBytes{"queued.max.request.bytes"};
inline constexpr NumberKey kQueuedMaxRequests{"queued.max.requests"};
inline constexpr NumberKey kRequestTimeoutMs{"request.timeout.ms"};

}  // namespace ottla::setting
