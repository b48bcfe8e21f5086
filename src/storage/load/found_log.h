// SPDX-License-Identifier: Apache-2.0
// What a start knows about a log before it opens it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ottla/types.h"
#include "storage/segment/leader_epochs.h"

namespace ottla::storage {

struct CatalogueEntry;

/// A log that LogDirectory found on the disk.
struct FoundLog {
    TopicPartition name;
    /// From partition.metadata; zero if there is none.
    Uuid topic_id;
    /// The directory of the log.dirs that holds it.
    std::string log_dir;
    /// From the checkpoint files; kNoOffset if they do not name it.
    Offset recovery_point = kNoOffset;
    Offset log_start = kNoOffset;
    Offset high_watermark = kNoOffset;
    /// The log start, if our own files say that it has a remote part. `log_start` is the local start then.
    std::optional<Offset> tiered_start{};
    /// Where the cleaner stands.
    Offset cleaned = kNoOffset;
    /// The directory was closed cleanly: files are trusted without a scan.
    bool clean = false;
    /// partition.metadata does not say topic_id: it has to.
    bool rewrite_topic_id = false;
    /// What a catalogue says about it that can be believed, with what a replay put behind it. Null if there
    /// is none.
    std::shared_ptr<const CatalogueEntry> entry;
    /// ... or of its leader epochs, when the picture is no longer true: those that no truncation since took.
    std::optional<std::vector<EpochStart>> epochs;
    /// Where it ends, if anybody but its batches knows: no checksum covers their offsets.
    std::optional<Offset> end;
    /// No crash has left a torn end in its files: what a walk finds is damage, and cuts nothing.
    bool complete = false;
    /// A damaged catalogue knew more of it than any file: every segment is walked.
    bool snapshot_lost = false;
    /// The bases of segments that the journal names, that have no file, and that the replay could not write again.
    std::vector<Offset> absent_segments{};
    /// The partition has no other replica, so nothing can bring missing records back.
    bool is_sole_copy = false;
};

}  // namespace ottla::storage
