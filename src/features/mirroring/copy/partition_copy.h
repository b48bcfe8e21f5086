// SPDX-License-Identifier: Apache-2.0
// PartitionCopy: the decisions of a leader about one mirrored partition, in one leader epoch.
//
//   idle --begin--> comparing --take--> copying        `interrupt` leads back to idle
//
// Invariants: nothing is appended before a comparison has passed, and nothing after a stop. The
// local log is never truncated. A jump over deleted records is stored before it is made.
// pure
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "features/mirroring/copy/comparison.h"
#include "features/mirroring/definition.h"
#include "features/mirroring/messages.h"

namespace ottla::mirroring {

class PartitionCopy {
public:
    /// `entry`: the partition's, from the metadata. The times are those of PartitionStatus.
    PartitionCopy(ConfigValues entry,
                  Instant current_at,
                  Instant complete_at,
                  TestFaults faults = {});

    /// `last`: the last local batch with committed records, if any.
    void begin(const Buffer& last, const LocalLog& log, Decoder decoder);
    /// The next response may come from another log than the last one.
    void interrupt();
    [[nodiscard]] Offset fetch_offset() const {
        return comparison_ ? comparison_->next() : position_;
    }

    /// The batches to append for the response to a request of the time `sent`. Call `appended` when
    /// all are in the log. After an error, interrupt it. offset_out_of_range: it needs `learn_range`.
    Result<std::vector<Buffer>> take(
        const Fetched& fetched, const LocalLog& log, Instant sent, Instant now, Decoder decoder);
    void appended() { position_ = taken_end_; }
    /// The source's high watermark was the last known one at that time.
    void confirm(Instant sent);
    /// From ListOffsets, which a new leader does not serve before it knows its high watermark.
    void learn_range(Offset start, Offset end, const LocalLog& log, Instant now);

    /// From ListOffsets, for a source whose fetch responses lack the log start.
    void learn_start(Offset start) { listed_start_ = start; }

    /// Brings the lag up to date, and fills in the status from `reached` on.
    void report(const LocalLog& log, PartitionStatus& status);
    /// Where the local log should start. Unless it `follows` the source, that deletes no record.
    [[nodiscard]] Offset wanted_start(const LocalLog& log, bool follows) const;

    [[nodiscard]] bool is_stopped() const { return entry_.contains(key::kStopped); }
    /// When the request was sent whose response ended the comparison. Nothing unless it is copying.
    [[nodiscard]] std::optional<Instant> copying_since() const { return copying_since_; }
    /// It has not had all that the source could send for some seconds, or ever.
    [[nodiscard]] bool is_catching_up() const {
        return confirmed_at_ - drained_at_ >= std::chrono::seconds(5) || drained_at_ == kLongAgo;
    }
    /// The source has reported records at the fetch offset that it could send.
    [[nodiscard]] bool expects_records() const {
        return (comparison_ || copying_since_) && fetch_offset() < source_stable_;
    }
    /// What the metadata should have. While that differs, `begin` has to wait.
    [[nodiscard]] const ConfigValues& entry() const { return entry_; }

private:
    struct Reading {
        Instant at;
        Offset source_end;
        /// A copy with that end has all that the source had then, even if this leader was replaced.
        Instant complete_at;
    };

    Status compare(const Fetched& fetched, const LocalLog& log, Instant sent, Decoder decoder);
    Status check_tombstones(const Selection& selection, const LocalLog& log, Instant now);
    std::unexpected<Error> stop(std::string reason);
    std::unexpected<Error> unreadable(const Error& error);
    [[nodiscard]] Offset stored(const char* name) const {
        return Offset{number_in(entry_, name).value_or(0)};
    }

    ConfigValues entry_;
    TestFaults faults_;
    std::optional<Comparison> comparison_;
    std::optional<Instant> copying_since_;
    /// It may be beyond the log end, behind aborted records.
    Offset position_ = kNoOffset;
    Offset taken_end_ = kNoOffset;
    /// Where this leader began to fill an empty log, if it did.
    Offset first_offset_ = kNoOffset;
    /// The source's log start from `learn_range`, and from the last response.
    Offset floor_{0};
    Offset source_start_{0};
    Offset listed_start_{0};
    Offset source_stable_ = kNoOffset;
    Offset source_end_ = kNoOffset;
    /// Those that the copy has not reached, oldest first.
    std::vector<Reading> readings_;
    Instant current_at_;
    Instant complete_at_;
    Instant confirmed_at_ = kLongAgo;
    /// The source's end has grown since, which it does not at a leader that was replaced.
    Instant grown_since_ = kLongAgo;
    Instant drained_at_ = kLongAgo;
    std::optional<Instant> shorter_since_;
    int unreadable_count_ = 0;
};

}  // namespace ottla::mirroring
