// SPDX-License-Identifier: Apache-2.0
// What the folder of a log has when the log is loaded. Listing it opens no file, except one that may be a placeholder.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/task.h"
#include "storage/disk/directory_context.h"
#include "storage/load/load_plan.h"

namespace ottla::storage {

/// The content of a segment that stands for missing records. It is too short for a batch, so every reader fails on it.
inline constexpr std::string_view kPlaceholderText = "The records of this segment are missing.\n";

/// Whether the segment file, which has `size` bytes, is what a load writes for missing records: a placeholder, or only
/// empty batches that reach `end`. A load runs before the old journals and catalogues are retired, so a start may find both.
Task<Result<bool>> stands_for_missing_records(FileSystem& files,
                                              std::string path,
                                              uint64_t size,
                                              Offset end = kNoOffset);

struct FolderListing {
    /// In order.
    std::vector<ListedSegment> segments;
    std::vector<Offset> snapshots;
    /// Temporary files, and those of segments that are gone.
    std::vector<std::string> leftovers;
    bool has_topic_id = false;
    bool has_accept_loss_file = false;
};

/// First it finishes an interrupted compaction, or makes the folder if there is none.
Task<Result<FolderListing>> list_log_folder(DirectoryContext& directory, std::string path);

}  // namespace ottla::storage
