// SPDX-License-Identifier: Apache-2.0
// How a log is loaded: the decision, from what the catalogue and the journal recorded and what the log's folder has.
//
//   the folder has                                    the log is loaded
//   the segments of its catalogue entry, by size      from the entry, without opening a file
//   anything else, and a record says so               from its files, after its gaps were filled (missing_records.h)
//   anything, and there is no entry                   from its files
//
// From its files, a segment is trusted with its index files if it was synced and is as recorded. Any other is scanned.
//
// Invariants: a log keeps its recorded start and end, unless a Gap moves the start. Only an accepted loss does that.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "storage/load/found_log.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

/// A `.log` file in the folder.
struct ListedSegment {
    enum class Content : uint8_t {
        records,
        placeholder,  ///< It stands for missing records.
        filler,       ///< This load has written it, with its index files, for an accepted loss.
    };
    Offset base{0};
    uint64_t bytes = 0;
    bool has_transaction_file = false;
    Content content = Content::records;
};

/// The offsets [first, end).
struct OffsetSpan {
    Offset first{0};
    Offset end{0};
    bool operator==(const OffsetSpan&) const = default;
};

struct SegmentStep {
    enum class Action : uint8_t {
        remove,  ///< Retention had deleted it, and a crash has brought its name back.
        trust,
        scan,
    };
    ListedSegment file;
    Action action = Action::scan;
    /// It has the records below this offset. Nothing: it is not as recorded, so only its batches tell.
    std::optional<Offset> records_end;
};

struct LoadPlan {
    enum class Source : uint8_t { catalogue, files, incomplete_files };
    Source source = Source::files;

    // The rest is for a load from the files, which also follows if the catalogue entry turns out not to fit.
    std::vector<SegmentStep> segments;
    /// Recorded segments without records that have no file.
    std::vector<OffsetSpan> empty_segments;
    /// Where the log ends, if more than its batches say so.
    std::optional<Offset> end;
    /// An invalid batch below this offset is corruption. From here on it is a torn write, and is cut.
    Offset keep_below = kNoOffset;
    /// Zeros in the last segment from this offset on are reserved space.
    Offset reserved_from = kNoOffset;
    /// Below this offset the leader epochs come from a catalogue, whose checksum outweighs a batch.
    Offset verified_epochs_end = kNoOffset;
    /// Only `leader-epoch-checkpoint` has the epochs of trusted segments.
    bool has_unchecked_epochs = false;
    /// Nobody has read that file for long, so the epochs are taken from the batches.
    bool rebuilds_epochs = false;
    /// Otherwise a missing index file is no damage: a replay and an interrupted swap remove those that may be stale.
    bool expects_index_files = false;
};

/// `files` are in order.
LoadPlan plan_load(const FoundLog& found, std::span<const ListedSegment> files);

/// Records that the log had, and that no file has.
struct Gap {
    enum class Remedy : uint8_t {
        placeholder,  ///< Reads fail, and the replica is repaired.
        filler,       ///< Empty batches take their offsets.
        move_start,   ///< The log starts behind them, and a tiered log only locally.
    };
    OffsetSpan offsets;
    Remedy remedy = Remedy::placeholder;
    /// The largest timestamp of the records, if it was recorded.
    WallTime max_timestamp = kNoTimestamp;
    bool operator==(const Gap&) const = default;
};

/// `present`: what the segment files have. `is_accepted`: the operator has accepted the loss.
std::vector<Gap> plan_gaps(const FoundLog& found,
                           const LogConfig& config,
                           OffsetSpan log,
                           std::vector<OffsetSpan> present,
                           bool is_accepted);

}  // namespace ottla::storage
