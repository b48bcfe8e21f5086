// SPDX-License-Identifier: Apache-2.0
// `__cluster_metadata-0/.ottla-history`: what a node knows of its metadata log beyond Kafka's files.
// docs/FORMATS.md has the layout.
//
// Invariant: it describes only what is committed, so a file that is out of date is still true.
// Errors: corrupt.
// pure
#pragma once

#include <string>
#include <string_view>

#include "raft/lineage.h"
#include "raft/voters.h"

namespace ottla::raft {

struct HistoryFile {
    LogEnd committed;
    Lineage lineage;
    /// The voters that `ottla quorum recover` has named, until this node has joined their quorum.
    VoterSet recovery_voters;
    bool operator==(const HistoryFile&) const = default;
};

std::string to_text(const HistoryFile& history);
Result<HistoryFile> parse_history_file(std::string_view text);

}  // namespace ottla::raft
