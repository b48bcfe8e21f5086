// SPDX-License-Identifier: Apache-2.0
// Removes our own files when they no longer belong to the logs beside them. `rm -rf DIR/*` leaves the hidden ones
// behind, and so does a copy that is restored afterwards.
//
// Invariant: a file that may hold records is never deleted here. It is renamed to `ottla-set-aside-<time>-<name>`,
// which no program reads, and which is a plain file because Kafka refuses an unknown folder.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ottla/types.h"
#include "storage/segment/directory_sync.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

/// A line for the operator, if a file was set aside.
using SetAsideWarning = std::optional<std::string>;

/// Sets the journals, pending files and shared commits of `from` aside in `directory`.
Task<Result<SetAsideWarning>> set_journals_aside(DirectorySync& syncs,
                                                 std::string directory,
                                                 StateLocation from,
                                                 WallTime now);

/// Each includes those before it.
enum class StaleState : uint8_t {
    /// The hidden guard with its files, and the catalogues of a clean shutdown: the visible guard has replaced them.
    hidden_guard,
    /// Also what vouches for the visible files: the clean-shutdown file, the incarnation and the checksums.
    proofs,
    /// All hidden files of ours but the lock and the marker of an interrupted restore.
    everything,
};

Task<Result<SetAsideWarning>> discard_stale_state(DirectorySync& syncs,
                                                  std::string directory,
                                                  StaleState what,
                                                  WallTime now);

}  // namespace ottla::storage
