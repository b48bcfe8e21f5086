// SPDX-License-Identifier: Apache-2.0
// The folder of a kept log (kept_log.h). Its manifest is a catalogue with one entry: what the
// directory's own catalogues forget about the log. Its segment list is another such catalogue, with the
// whole entry, so that a kept log is compared with its files like any other.
//
// Invariants: the records and the manifest are durable before the journal has the log's `erase`
// entry. A folder loses its manifest durably before it loses any other file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ottla/file.h"
#include "storage/directory/kept_log.h"
#include "storage/load/found_log.h"
#include "storage/segment/directory_sync.h"

namespace ottla::storage {

class LogInstance;

std::string kept_folder_name(const KeptLog& log);
std::string kept_path(const KeptLog& log);
/// Nothing for any other folder, including one that only waits to be removed.
std::optional<KeptLog> parse_kept_folder(const std::string& log_dir, std::string_view folder);

/// Flushes a log that takes no more appends, and writes its manifest. The next checkpoint syncs both.
Task<Status> write_manifest(LogInstance& log, KeptLog kept);
/// After the rename: frees the space that was preallocated behind its records.
Task<Status> trim_kept_log(LogInstance& log, KeptLog kept);
/// For the replay of an `erase` entry: the name for the folder, if that instance was being set aside.
Task<Result<std::optional<std::string>>> find_kept_name(FileSystem& files,
                                                        std::string path,
                                                        uint64_t instance);

struct KeptContent {
    /// Without an intact manifest it has no `end`, and loading scans all segments.
    FoundLog log;
    uint64_t bytes = 0;
    /// Without the reserved space that a power cut may bring back, if the folder has a list of its segments.
    uint64_t record_bytes = 0;
    WallTime since = kNoTimestamp;
    /// Only its remote part is left (drop_local_records).
    bool is_stub = false;
    /// Segment files were removed or cut since it was set aside.
    bool lacks_records = false;
};
/// not_found if the folder is gone, or its removal has begun.
Task<Result<KeptContent>> read_kept_log(FileSystem& files, KeptLog kept);
/// Gives the folder of a log that was loaded from it the log's own name. A catalogue must have the log.
Task<Status> rename_restored(LogInstance& log, KeepReason reason);
Task<Status> remove_manifest(DirectorySync& syncs, std::string folder, KeepReason reason);
Task<Status> remove_kept_log(DirectorySync& syncs, KeptLog kept);
/// Removes all segments of a tiered log, but leaves what continues its remote part, up to a segment
/// boundary at or below `uploaded_end`. False: it has no such part, and is unchanged.
Task<Result<bool>> drop_local_records(DirectorySync& syncs,
                                      KeptLog kept,
                                      Uuid directory_id,
                                      Offset uploaded_end);

}  // namespace ottla::storage
