// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in logs.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr ListKey kCordonedLogDirs{"cordoned.log.dirs"};
inline constexpr NumberKey kLogCleanerBackoffMs{"log.cleaner.backoff.ms"};
inline constexpr NumberKey kLogCleanerDedupeBufferSize{"log.cleaner.dedupe.buffer.size"};
inline constexpr FlagKey kLogCleanerEnable{"log.cleaner.enable"};
inline constexpr NumberKey kLogCleanerIoBufferSize{"log.cleaner.io.buffer.size"};
inline constexpr TextKey kLogCleanerIoMaxBytesPerSecond{"log.cleaner.io.max.bytes.per.second"};
inline constexpr ListKey kLogDir{"log.dir"};
inline constexpr ListKey kLogDirs{"log.dirs"};
inline constexpr NumberKey kLogRetentionCheckIntervalMs{"log.retention.check.interval.ms"};
inline constexpr NumberKey kOttlaCommitWindowBytes{"ottla.commit.window.bytes"};
inline constexpr NumberKey kOttlaDirectWriteMinBytes{"ottla.direct.write.min.bytes"};
inline constexpr NumberKey kOttlaDiskReserveBytes{"ottla.disk.reserve.bytes"};
inline constexpr NumberKey kOttlaDiskTimeoutMs{"ottla.disk.timeout.ms"};
inline constexpr TextKey kOttlaDurability{"ottla.durability"};
inline constexpr FlagKey kOttlaIoUringEnable{"ottla.io.uring.enable"};
inline constexpr ListKey kOttlaLostDirectories{"ottla.lost.directories"};
inline constexpr FlagKey kOttlaReadThrottleEnable{"ottla.read.throttle.enable"};
inline constexpr FlagKey kOttlaRebuildLostDirectories{"ottla.rebuild.lost.directories"};
inline constexpr NumberKey kOttlaScrubBytesPerSecond{"ottla.scrub.bytes.per.second"};
inline constexpr NumberKey kOttlaScrubIntervalMs{"ottla.scrub.interval.ms"};
inline constexpr FlagKey kOttlaSlowDiskHandoverEnable{"ottla.slow.disk.handover.enable"};
inline constexpr NumberKey kOttlaTrashRetentionMs{"ottla.trash.retention.ms"};

}  // namespace ottla::setting
