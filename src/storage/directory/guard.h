// SPDX-License-Identifier: Apache-2.0
// The guard of a log directory: two visible folders that exist while the segments may lack acknowledged records.
//
//   ottla-journal/          journals, pending files, shared commits and catalogues. Kafka refuses such a folder.
//   ottla+needs-0.6.0-999999/  the barrier. Releases before 0.6.0 skip the first folder, but take this one for a
//     partition.metadata    partition, and refuse to start because this file is too large.
//
// Those releases had the empty folder `.ottla/` instead, and the same files beside it as `.ottla-<name>`. They are
// replayed where they are.
//
// Invariants: the barrier is raised last and lowered first, and no journal is written without it. So only an intact
// barrier proves that no other program has written to the directory. While it stands, the first folder is not empty.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "storage/segment/directory_sync.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

enum class GuardState : uint8_t {
    none,
    hidden,  ///< A release before 0.6.0 has not shut down cleanly.
    visible,
};

struct Guard {
    GuardState state = GuardState::none;
    /// Where the journals of the previous run are, if it left any.
    StateLocation journals;
    StateLocation catalogues;

    static Guard visible(const std::string& directory);
};

/// `entries` are those of `directory`.
Task<Result<Guard>> find_guard(FileSystem& files,
                               std::string directory,
                               std::span<const DirectoryEntry> entries);
/// Makes the guard durable, with `catalogue` as its recovered catalogue. The folder must hold no journal.
Task<Status> raise_guard(DirectorySync& syncs, std::string directory, Buffer catalogue);
/// For a guard that a start has found, before a journal is written: the process that raised it may have been killed
/// before its last syncs. If one of them failed, only the page cache has the barrier's size, so this sets it again.
Task<Status> sync_barrier(DirectorySync& syncs, std::string directory);
/// Copies the shards' catalogues to the hidden names that they have after a clean shutdown.
Task<Status> keep_catalogues(DirectorySync& syncs, std::string directory);
/// The segments must have everything, and the journals must be retired.
Task<Status> lower_guard(DirectorySync& syncs, std::string directory);

/// The entries of the location's folder, or none if that does not exist.
Task<Result<std::vector<DirectoryEntry>>> list_location(FileSystem& files, StateLocation location);

}  // namespace ottla::storage
