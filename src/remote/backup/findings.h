// SPDX-License-Identifier: Apache-2.0
// The judgement of what a restore of one point gives up. Health, `ottla restore --list`, the dry run and
// the restore collect the evidence that they have, and all go by this.
//
// It does not cover records that are newer than the point, offsets that are stored outside the cluster, or the
// content of remote segments. A leader's silence is no evidence until its next confirmation is due, and that of
// a broker before 0.6 never is.
// pure
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "remote/backup/coverage.h"

namespace ottla::remote {

/// A restore takes the commits outside transactions that are this much older than the point, even
/// if the backup may lack their output (offset_barrier.h).
inline constexpr int64_t kMaxOffsetHoldMs = 300'000;

/// Between the rounds of a broker's backup.
int64_t backup_interval_ms(const Settings& settings);
/// A leader confirms this often that the backup of an idle partition is complete.
int64_t confirmation_interval_ms(const Settings& settings);
/// A backup that is older than this is behind.
int64_t max_normal_lag_ms(const Settings& settings);
/// In a point of this time, every leader that reaches the store has confirmed at or after the result.
WallTime last_due_confirmation(const Settings& settings, WallTime point);

struct BackupFinding {
    enum class Kind : uint8_t {
        // The store has records that do not come back.
        later_records,
        later_compacted,
        other_history,
        later_segments,
        missing_part,
        // The store never got the records.
        behind,
        lagging,
        left_out,
        // Of committed offsets. The subject of the last three is a group.
        held_offsets,
        group_may_skip,
        group_held,
        group_repeats,
    };

    Kind kind = Kind::behind;
    std::string subject;
    PartitionIndex partition{0};
    /// The offsets that do not come back, if they are known.
    Offset from{0};
    Offset end{0};
    /// What came after this time is affected, and how long before the point that was.
    WallTime since = kNoTimestamp;
    int64_t age_ms = 0;
    std::string reason;
    /// A restore stops until the operator has chosen.
    bool needs_choice = false;
};

/// What later points have of a partition.
struct LaterEnds {
    /// Of the records that continue the point's log.
    Offset end{0};
    /// Of the records that were written after the log had gone back, or 0.
    Offset other_end{0};
};

struct PartitionEvidence {
    /// Where the last records come from.
    enum class Source : uint8_t { none, segments, copy, tail };

    std::string topic;
    Uuid topic_id;
    PartitionIndex index{0};
    Coverage coverage;
    Source source = Source::none;
    /// The point does not have the partition, so only `later` and the texts count.
    bool is_later = false;
    /// The offset behind the last record that comes back.
    Offset end{0};
    /// The records that came before this time are there, unless the first backup is unfinished. That
    /// began at this time.
    WallTime as_of = kNoTimestamp;
    bool is_unfinished = false;
    /// A backup that keeps up would be as of this time.
    WallTime expected = kNoTimestamp;
    /// Its leader has reported a backlog, or a group has read further.
    bool lacks_records = false;
    /// Its leader should have confirmed at this time.
    WallTime confirmation_due = kNoTimestamp;
    /// Of offsets that wait for a barrier: the time of those that do not.
    WallTime held_since = kNoTimestamp;
    LaterEnds later;
    /// The operator has chosen to bring back the later records that fit.
    bool reattaches = false;
    /// Which whole segments do not come back, and why later records cannot come back whole.
    std::string abandoned;
    std::string missing;
};

/// What holding back its offsets has done to a group.
struct GroupEvidence {
    /// It comes back with a commit whose output the backup may lack.
    bool has_reached_bound = false;
    bool was_reset = false;
    /// It had no earlier offset.
    bool is_at_log_start = false;
    /// A withheld commit was made without members or a transaction, as a tool's reset is.
    bool may_be_reset = false;
    /// Of its first commit that does not come back.
    WallTime withheld_since = kNoTimestamp;
};

void judge_partition(const PartitionEvidence& partition,
                     int64_t max_lag_ms,
                     std::vector<BackupFinding>& findings);
void judge_group(const std::string& name,
                 const GroupEvidence& group,
                 WallTime point,
                 std::vector<BackupFinding>& findings);

struct FindingText {
    std::string text;
    /// With a label in place of the sentence, for a table.
    std::string summary;
    /// Otherwise a healthy backup has it too.
    bool is_warning = true;
};
/// One sentence for each kind and reason, which names the worst `max_names` subjects. It is repeated
/// for every 20 names, so that no line is cut off. `more` ends a list that leaves subjects out.
std::vector<FindingText> describe_findings(std::span<const BackupFinding> findings,
                                           size_t max_names,
                                           std::string_view more = "...");
/// Such as "3 h 5 min".
std::string age_text(int64_t ms);

}  // namespace ottla::remote
