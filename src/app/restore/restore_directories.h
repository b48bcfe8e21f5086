// SPDX-License-Identifier: Apache-2.0
// DirectoryRestorer: writes the log directories of one node.
//
// Invariant: a directory's meta.properties has a temporary name until everything is durable, and that of the metadata directory
// is renamed last. So a node never starts on half a restore, and a repeated restore deletes only what an interrupted one wrote.
// If that had the same plan, its downloads of tails are continued.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "app/restore/restore_logs.h"
#include "config/node_facts.h"
#include "raft/format.h"
#include "storage/disk/offset_checkpoint.h"

namespace ottla::app::restore {

class DirectoryRestorer {
public:
    /// `paths`: locked and not formatted, with the metadata directory first.
    DirectoryRestorer(FileSystem& files,
                      const broker::NodeFacts& node,
                      raft::Beginning beginning,
                      std::vector<std::string> paths);

    /// Fails if a directory has logs that are not from an interrupted restore.
    Task<Status> check_unused();
    Task<Status> write(RestoreContext& context, RestorePlan& plan);
    Task<Status> commit();

private:
    struct Directory {
        std::string path;
        Uuid id{};
        uint64_t load = 0;
        /// The folders of its partitions that have a tail.
        std::set<std::string> resumable{};
        storage::OffsetCheckpoint starts{};
        storage::OffsetCheckpoint ends{};
    };

    Task<Status> prepare(const Directory& directory, const RestorePlan& plan);
    Directory& place(const RestoredPartition& partition);
    Task<Status> write_log(LogRestorer& logs, RestoredPartition& partition, Directory& directory);
    Task<Status> write_quorum(const RestorePlan& plan);
    Task<Status> write_text(std::string folder, std::string_view name, std::string text);

    FileSystem& files_;
    const broker::NodeFacts& node_;
    const raft::Beginning beginning_;
    std::vector<Directory> directories_;
    /// 1 if the metadata directory is not one of log.dirs.
    size_t first_data_ = 0;
};

}  // namespace ottla::app::restore
