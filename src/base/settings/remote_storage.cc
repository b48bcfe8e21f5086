// SPDX-License-Identifier: Apache-2.0
// Broker settings: tiered storage.
#include "base/settings/remote_storage.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kRemoteStorageRows[] = {
    {"follower.fetch.last.tiered.offset.enable", boolean, "false", "", kDynamic, {}},
    {"log.local.retention.bytes", int64, "-2", "-2..", kDynamic, {}},
    {"log.local.retention.ms", int64, "-2", "-2..", kDynamic, {}},
    {"log.remote.copy.lag.bytes", int64, "-1", "-1..", kDynamic, {}},
    {"log.remote.copy.lag.ms", int64, "0", "-1..", kDynamic, {}},
    {"remote.fetch.max.wait.ms", int32, "500", "1..", kDynamic, {}},
    {"remote.list.offsets.request.timeout.ms", int64, "30000", "1..", kDynamic, {}},
    {"remote.log.index.file.cache.total.size.bytes", int64, "1073741824", "1..", kDynamic, {}},
    {"remote.log.manager.copier.thread.pool.size", int32, "10", "1..", kDynamic, {}},
    {"remote.log.manager.copy.max.bytes.per.second",
     int64,
     "9223372036854775807",
     "1..",
     kDynamic,
     {}},
    {"remote.log.manager.copy.quota.window.num", int32, "11", "1..", kStatic, {}},
    {"remote.log.manager.copy.quota.window.size.seconds", int32, "1", "1..", kStatic, {}},
    {"remote.log.manager.expiration.thread.pool.size", int32, "10", "1..", kDynamic, {}},
    {"remote.log.manager.fetch.max.bytes.per.second",
     int64,
     "9223372036854775807",
     "1..",
     kDynamic,
     {}},
    {"remote.log.manager.fetch.quota.window.num", int32, "11", "1..", kStatic, {}},
    {"remote.log.manager.fetch.quota.window.size.seconds", int32, "1", "1..", kStatic, {}},
    {"remote.log.manager.follower.thread.pool.size", int32, "2", "1..", kDynamic, {}},
    {"remote.log.manager.task.interval.ms", int64, "30000", "1..", kStatic, {}},
    {"remote.log.manager.thread.pool.size", int32, "2", "1..", kStatic, {}},
    {"remote.log.metadata.custom.metadata.max.bytes", int32, "128", "0..", kStatic, {}},
    {"remote.log.metadata.manager.class.path", string, kUnset, "", kStatic, {}},
    {"remote.log.metadata.manager.listener.name", string, kUnset, "", kStatic, {}},
    {"remote.log.reader.max.pending.tasks", int32, "100", "1..", kStatic, {}},
    {"remote.log.reader.threads", int32, "10", "1..", kDynamic, {}},
    {"remote.log.storage.manager.class.path", string, kUnset, "", kStatic, {}},
    {kRemoteLogStorageSystemEnable, boolean, "false", "", kStatic,
     "Must be false: tiered storage is not supported."},
};

}  // namespace

std::span<const Setting> remote_storage_rows() { return kRemoteStorageRows; }

}  // namespace ottla::setting
