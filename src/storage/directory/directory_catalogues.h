// SPDX-License-Identifier: Apache-2.0
// The catalogue files of a directory during its start: those of the previous run are read, and replaced by one.
#pragma once

#include <cstdint>
#include <set>
#include <span>

#include "storage/directory/directory_state.h"
#include "storage/directory/known_logs.h"
#include "storage/load/found_log.h"

namespace ottla::storage {

/// `entries` are those of the folder with the catalogues. A damaged one is noted in `state`.
Task<Result<KnownLogs>> read_catalogues(FileSystem& files,
                                        DirectoryState& state,
                                        std::span<const DirectoryEntry> entries,
                                        TestFaults faults);
/// The catalogues and journals of the previous run in one: it speaks for every log until a shard does, and
/// for those that nobody opens. `replaced` has the ids of those journals, and `absent` the logs without a folder.
Task<Buffer> encode_recovered(Runtime& runtime,
                              Uuid directory_id,
                              std::set<uint64_t> replaced,
                              std::span<const FoundLog> logs,
                              std::span<const FoundLog> absent);
/// Those of shards, and what a crash left of one that was being written.
Task<Status> remove_catalogues(DirectorySync& syncs, StateLocation location);

}  // namespace ottla::storage
