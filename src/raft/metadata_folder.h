// SPDX-License-Identifier: Apache-2.0
// `__cluster_metadata-0` as a whole: its history file, reading a copy without changing it, and
// replacing it while keeping what was there.
//
//   .ottla-incoming.part/   the new files, while they are written
//   .ottla-incoming/        they are complete, and the old files are moving out
//   .ottla-installing/      the new files are moving in
//   .ottla-replaced-<n>/    the old files, which only an operator removes
//
// Invariant: after a crash at any point, finish_replacement leaves either the old or the new log.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/file.h"
#include "raft/history_file.h"
#include "raft/quorum_history.h"
#include "raft/quorum_state.h"

namespace ottla::raft {

/// Files in a replaced folder: it has records that its successor lacks, and the broker has yet to
/// compare the two.
inline constexpr std::string_view kDivergedMarker = ".ottla-diverged";
inline constexpr std::string_view kUnreviewedMarker = ".ottla-unreviewed";
/// In its place afterwards, until the logs that the successor does not explain are set aside.
inline constexpr std::string_view kUnsortedMarker = ".ottla-unsorted";
/// In the folder itself: a recovery has formatted this node, which has not registered since.
inline constexpr std::string_view kRebuildMarker = ".ottla-rebuild";
/// In the folder itself: `ottla restore` has written this node, which has not joined since.
inline constexpr std::string_view kRestoredMarker = ".ottla-restored";
/// The cluster id and a newline, so that a copy of the folder alone says whose it is.
inline constexpr std::string_view kClusterIdFile = ".ottla-cluster-id";

struct MetadataCopy {
    SnapshotId snapshot;
    /// Empty without a snapshot.
    Buffer snapshot_bytes;
    /// Those behind the snapshot.
    std::vector<Buffer> batches;
    QuorumHistory quorum;
    QuorumState state;
    LogEnd log;
    /// From the history file. Nothing if there is none.
    std::optional<LogEnd> committed;
    /// Bytes that are no batch follow `log`.
    bool is_torn = false;
};

Task<Result<HistoryFile>> read_history_file(FileSystem& files, std::string folder);
Task<Status> write_history_file(FileSystem& files, std::string folder, HistoryFile history);
Task<Status> write_state_file(FileSystem& files, std::string folder, const MetadataCopy& copy);
/// Empty if the file is missing or torn.
Task<std::string> read_cluster_id(FileSystem& files, std::string folder);

/// Reads as far as the log is intact.
Task<Result<MetadataCopy>> read_metadata_copy(FileSystem& files, std::string folder);

/// Decides the replacement, but leaves the log alone, which may be open.
Task<Status> stage_replacement(FileSystem& files,
                               std::string folder,
                               MetadataCopy copy,
                               HistoryFile history,
                               bool has_diverged);
/// Before the log is opened. Does nothing unless a replacement is staged.
Task<Status> finish_replacement(FileSystem& files, std::string folder);
[[nodiscard]] bool is_staged_replacement(const DirectoryEntry& entry);
/// Their paths, oldest first.
Task<Result<std::vector<std::string>>> list_replaced(FileSystem& files, std::string folder);

}  // namespace ottla::raft
