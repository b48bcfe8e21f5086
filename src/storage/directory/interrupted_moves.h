// SPDX-License-Identifier: Apache-2.0
// What a start makes of logs that were being moved between directories (storage/move/log_move.h).
//
// A crash or a directory that failed behind the commit of a move may leave the log under its name in two
// directories. Of two logs of one name and topic id the one that has moved more often
// (storage/move/move_count.h) is the log; the other's records are all in it, and it is erased. Where that
// cannot be told, because the marks do not count (Kafka has been here, and refuses such directories as well),
// or because the other one has records that it lacks (the disk of either was given up, and has come back),
// neither is touched, and the error names both. Errors: corrupt, io_error.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ottla/file.h"
#include "ottla/result.h"
#include "ottla/task.h"

namespace ottla::storage {

class LogDirectory;

/// After replay() of every directory, before any is served: each log is in one of them. Directories that have
/// one that goes finish their recovery first.
/// `returned`: the paths that the node has last run without. After an error of a disk, `*last_used` is its directory. If
/// a log exists twice and only one of its directories has returned, it is that one.
Task<Status> resolve_interrupted_moves(FileSystem& files,
                                       std::vector<LogDirectory*> directories,
                                       const LogDirectory** last_used = nullptr,
                                       std::set<std::string> returned = {});

/// The path of a future replica that a crash has left in `directory`, and whose log none of `all` has. A clean close
/// would remove it. But the metadata may name its directory already, and then only this folder keeps a start from
/// creating an empty log there while the log's own directory is offline.
std::optional<std::string> find_copy_without_log(const LogDirectory& directory,
                                                 const std::vector<LogDirectory*>& all);

}  // namespace ottla::storage
