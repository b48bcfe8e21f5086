// SPDX-License-Identifier: Apache-2.0
// What becomes of a log when its replica changes roles: a leader begins an epoch, a follower may have to
// begin anew.
//
// An epoch that has no record is known to memory only. It ends with the next append, whoever leads then, and
// with a truncation; a process that ends leads no epoch again, so that no file has to know it.
#include <fmt/format.h>

#include "storage/directory/shard_directory.h"
#include "storage/log/log_parts.h"

namespace ottla::storage {

void Log::begin_epoch(LeaderEpoch epoch) { parts_->epochs.begin(epoch); }

LeaderEpoch Log::latest_epoch() const { return parts_->epochs.latest(); }

EpochEnd Log::end_offset_for_epoch(LeaderEpoch epoch) const {
    return parts_->epochs.end_of(epoch, log_end());
}

LeaderEpoch Log::epoch_at(Offset offset) const { return parts_->epochs.table().epoch_at(offset); }

/// Nobody who wrote here counts any more; the snapshot of the new segment says so too. One group of the journal
/// has the end and the start: a crash that left the end alone would bring producers and open transactions
/// back, whose markers this log never gets.
void LogParts::leap_to(Offset offset) {
    constexpr size_t kRoomForBoth = 4096;
    producers.clear();
    journal.declare(kRoomForBoth);
    roll_to(offset);
    home.journal().effect_done(journal.add(EntryKind::log_start, offset, segments.active()));
}

Task<Status> Log::restart_at(Offset offset) {
    if (offset < log_end()) {
        co_return fail(ErrorCode::offset_out_of_range,
                       fmt::format("{0}: cannot restart the log at offset {2}, below its log end "
                                   "offset {1}",
                                   path(), log_end().value(), offset.value()));
    }
    const Gate::Pass inside = parts_->users.enter();
    Status emptied;
    Offset start{0};
    do {  // Retention may move the start meanwhile.
        start = log_start();
        emptied = co_await truncate_to(start);
    } while (!emptied && log_start() != start);
    CO_TRY_STATUS(emptied);
    if (offset > log_end()) {
        parts_->leap_to(offset);
        // First the end is there for certain, then the start follows it: they never pass each other.
        CO_TRY_STATUS(co_await parts_->home.journal().wait_durable(parts_->journal.marked_group()));
    }
    CO_TRY_STATUS(delete_before(offset));
    // What the leader has deleted was committed.
    note_high_watermark(offset);
    co_return co_await sync_start();
}

}  // namespace ottla::storage
