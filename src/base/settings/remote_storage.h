// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in remote_storage.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kFollowerFetchLastTieredOffsetEnable{
    "follower.fetch.last.tiered.offset.enable"};
inline constexpr NumberKey kRemoteFetchMaxWaitMs{"remote.fetch.max.wait.ms"};
inline constexpr NumberKey kRemoteListOffsetsRequestTimeoutMs{
    "remote.list.offsets.request.timeout.ms"};
inline constexpr NumberKey kRemoteLogManagerCopierThreadPoolSize{
    "remote.log.manager.copier.thread.pool.size"};
inline constexpr NumberKey kRemoteLogManagerCopyMaxBytesPerSecond{
    "remote.log.manager.copy.max.bytes.per.second"};
inline constexpr NumberKey kRemoteLogManagerCopyQuotaWindowNum{
    "remote.log.manager.copy.quota.window.num"};
inline constexpr NumberKey kRemoteLogManagerCopyQuotaWindowSizeSeconds{
    "remote.log.manager.copy.quota.window.size.seconds"};
inline constexpr NumberKey kRemoteLogManagerFetchMaxBytesPerSecond{
    "remote.log.manager.fetch.max.bytes.per.second"};
inline constexpr NumberKey kRemoteLogManagerFetchQuotaWindowNum{
    "remote.log.manager.fetch.quota.window.num"};
inline constexpr NumberKey kRemoteLogManagerFetchQuotaWindowSizeSeconds{
    "remote.log.manager.fetch.quota.window.size.seconds"};
inline constexpr NumberKey kRemoteLogManagerTaskIntervalMs{"remote.log.manager.task.interval.ms"};
inline constexpr FlagKey kRemoteLogStorageSystemEnable{"remote.log.storage.system.enable"};
inline constexpr NumberKey kRemoteMetadataTopicMinIsr{
    "rlmm.config.remote.log.metadata.topic.min.isr"};
inline constexpr NumberKey kRemoteMetadataTopicNumPartitions{
    "rlmm.config.remote.log.metadata.topic.num.partitions"};
inline constexpr NumberKey kRemoteMetadataTopicReplicationFactor{
    "rlmm.config.remote.log.metadata.topic.replication.factor"};

}  // namespace ottla::setting
