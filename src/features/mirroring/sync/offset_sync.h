// SPDX-License-Identifier: Apache-2.0
// OffsetSync: decides when the group offsets of a reading are stored. They wait until the copies of this mirror and of its
// siblings have all that the source had then. If that cannot be waited for, they are stored as `ahead`.
//
// Invariant: a group is marked as ahead while a copy may lack output that preceded its stored offsets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "features/mirroring/sync/siblings.h"
#include "features/mirroring/sync/source_reader.h"

namespace ottla::mirroring {

/// How often offsets that wait are compared with the copies.
inline constexpr Duration kSettleInterval = std::chrono::milliseconds(500);
/// How long a promotion lets offsets wait for the records of other mirrors.
inline constexpr Duration kMaxSiblingWait = std::chrono::seconds(4);

class OffsetSync {
public:
    OffsetSync(const SyncContext& context,
               GroupSync& groups,
               const SourceReader& reader,
               Siblings& siblings)
        : context_(context), groups_(groups), reader_(reader), siblings_(siblings) {}

    /// Offsets that already wait are kept, because a busy copy would never reach the newest ends.
    void await_records(const OffsetReading& reading);
    void drop_pending() { pending_.reset(); }
    /// Whether `settle` has work.
    [[nodiscard]] bool is_waiting() const { return pending_ || marked_at_ < backfill_at_; }
    /// Stores the offsets whose records have arrived.
    Task<> settle(const Survey& survey);
    /// A reading of that time had a new copy of an old topic, whose records no earlier offsets have waited for.
    void on_backfill(Instant at);

    /// For the promotion of a sibling. True once offsets that were read after that time are stored, even ahead of their records.
    bool flush(Instant since);
    [[nodiscard]] bool has_pending_since(Instant since) const {
        return pending_ && pending_->began >= since;
    }
    /// `survey` has confirmed the `topics`. `read_at`: when the offsets were read.
    Task<Status> commit_for_promotion(OffsetReading reading,
                                      const Topics& topics,
                                      const Survey& survey,
                                      Instant read_at);

private:
    Task<Status> mark_for_backfill();

    const SyncContext& context_;
    GroupSync& groups_;
    const SourceReader& reader_;
    Siblings& siblings_;
    std::optional<OffsetReading> pending_;
    /// The siblings for which it waits.
    std::vector<std::string> pending_siblings_;
    /// When the last reading whose offsets were stored began, and the time that `flush` wants.
    Instant stored_since_ = kLongAgo;
    Instant flush_since_ = kLongAgo;
    /// The last backfill, and the last one for which the groups have been marked.
    Instant backfill_at_ = kLongAgo;
    Instant marked_at_ = kLongAgo;
};

}  // namespace ottla::mirroring
