// SPDX-License-Identifier: Apache-2.0
// BackupStore: whole folders and verified objects over an ObjectStore, with timeouts and retries.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ottla/runtime.h"
#include "remote/backup/heads.h"
#include "remote/backup/part_lists.h"

namespace ottla::remote {

class BackupStore {
public:
    BackupStore(Runtime& runtime, ObjectStore& store, int attempts)
        : runtime_(runtime), store_(store), attempts_(attempts) {}

    [[nodiscard]] Runtime& runtime() const { return runtime_; }

    Task<Result<ObjectPage>> list_page(std::string folder, std::string page);
    Task<Result<std::vector<ObjectInfo>>> list(std::string folder);
    Task<Result<std::optional<StoreOwner>>> read_owner();
    Task<Result<Buffer>> read(std::string key, ObjectRange range);
    Task<Result<PointList>> list_points();
    Task<Result<RestorePoint>> read_point(BackupName name, uint64_t size);
    Task<Result<BackupReport>> read_report(BackupName name, uint64_t size);
    /// Skips those that are corrupt. Null without any.
    Task<Result<RestorePointPtr>> read_newest_point(const PointList& list);
    /// Later reads of the object come from memory, because a broker of version 0.3 deletes it with its next backup.
    Task<Result<PartitionBackup>> read_partition_head(ObjectInfo object);
    Task<Result<ClusterHead>> read_cluster_head(ObjectInfo object);
    Task<Result<Buffer>> read_extent(Extent extent);
    /// Adds it to `lists`, also if it is missing or corrupt.
    Task<Status> read_part_list(TailPart list, PartLists& lists);
    Task<Status> write(std::string key, Buffer bytes);
    /// Has the brokers look at the store's owner, their roll call and the points, also if they are idle.
    Task<Status> wake_brokers();
    Task<Status> remove(std::vector<std::string> keys);

private:
    template <class Call>
    std::invoke_result_t<Call&, Instant> with_retries(uint64_t bytes, Call call);
    template <class Decode>
    Task<std::invoke_result_t<Decode&, Buffer>> read_verified(std::string key,
                                                              ObjectRange range,
                                                              Decode decode);

    Runtime& runtime_;
    ObjectStore& store_;
    const int attempts_;
    std::map<std::string, Buffer> heads_;
    /// Enough for 2,000 of the largest.
    size_t free_head_bytes_ = 256UZ * 1024 * 1024;
};

/// The error says that an object is missing or corrupt, and not that the store is unavailable.
inline bool is_damage(const Error& error) {
    return error.code == ErrorCode::corrupt || error.code == ErrorCode::not_found;
}

}  // namespace ottla::remote
