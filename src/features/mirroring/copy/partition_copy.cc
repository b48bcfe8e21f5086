// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/copy/partition_copy.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

constexpr Duration kShorterTimeout = 10s;
/// With a delete.retention.ms of almost zero, no first copy could ever be made otherwise.
constexpr Duration kFirstCopyGrace = 1min;
/// How long the copier may go on fetching from a source leader that does not know it was replaced.
constexpr Duration kMaxStaleLeaderTime = 5min;
constexpr int kMaxUnreadable = 3;
constexpr size_t kMaxReadings = 16;

}  // namespace

PartitionCopy::PartitionCopy(ConfigValues entry,
                             Instant current_at,
                             Instant complete_at,
                             TestFaults faults)
    : entry_(std::move(entry)),
      faults_(faults),
      current_at_(current_at),
      complete_at_(complete_at) {}

void PartitionCopy::begin(const Buffer& last, const LocalLog& log, Decoder decoder) {
    CHECK(!is_stopped(), "a stopped partition is not fetched");
    interrupt();
    const Offset accepted = faults_.planted("mirror-without-comparison")
                                ? log.end
                                : std::min(stored(key::kAcceptedEnd), log.end);
    comparison_.emplace(last, log, std::max(floor_, accepted), decoder);
}

void PartitionCopy::interrupt() {
    comparison_.reset();
    copying_since_.reset();
    taken_end_ = position_;
}

std::unexpected<Error> PartitionCopy::stop(std::string reason) {
    entry_[key::kStopped] = reason;
    return fail(ErrorCode::policy_violation, std::move(reason));
}

std::unexpected<Error> PartitionCopy::unreadable(const Error& error) {
    std::string reason = fmt::format("the source's batch at offset {} cannot be read: {}",
                                     fetch_offset().value(), error.detail);
    if (++unreadable_count_ >= kMaxUnreadable) return stop(std::move(reason));
    return fail(ErrorCode::corrupt_message, std::move(reason));
}

Status PartitionCopy::compare(const Fetched& fetched,
                              const LocalLog& log,
                              Instant sent,
                              Decoder decoder) {
    const Result<Selection> selection = select_batches(fetched, comparison_->next(), faults_);
    if (!selection) return unreadable(selection.error());
    const auto difference = comparison_->take(*selection, log, decoder);
    if (!difference) return unreadable(difference.error());
    if (*difference)
        return stop(
            fmt::format("the source's log differs from this copy at offset {}, and perhaps earlier",
                        (*difference)->value()));
    if (comparison_->next() < log.end) return {};
    if (entry_.contains(key::kUnconfirmed) && !comparison_->has_proof())
        return stop(
            "the source no longer has the last local records, so nothing shows that its log "
            "continues this one");
    // The source deleted those records while it was another log, so that says nothing about this one.
    if (entry_.erase(key::kUnconfirmed) > 0 && log.start < std::min(source_start_, log.end))
        entry_[kKeptBelow] = std::to_string(source_start_.value());
    const Offset known = std::max({log.end, position_, stored(key::kMissedEnd)});
    const bool is_new = log.end == Offset{0} && position_ == kNoOffset;
    if (floor_ > known && !is_new && !faults_.planted("mirror-misses-silently")) {
        entry_[key::kMissed] = std::to_string(stored(key::kMissed).value() + (floor_ - known));
        entry_[key::kMissedEnd] = std::to_string(floor_.value());
        return fail(ErrorCode::would_block);
    }
    comparison_.reset();
    copying_since_ = sent;
    position_ = std::max(log.end, floor_);
    if (log.start == log.end) first_offset_ = position_;
    return {};
}

Status PartitionCopy::check_tombstones(const Selection& selection,
                                       const LocalLog& log,
                                       Instant now) {
    if (const auto accepted = entry_.find(key::kAcceptedSourceEnd);
        accepted != entry_.end() && accepted->second.empty())
        accepted->second = std::to_string(source_end_.value());
    const bool is_first_copy = first_offset_ != kNoOffset && drained_at_ == kLongAgo;
    const Duration limit =
        is_first_copy ? std::max(log.delete_retention, kFirstCopyGrace) : log.delete_retention;
    if (!log.compacts || selection.compacted_end <= stored(key::kAcceptedSourceEnd) ||
        log.start == log.end || now - complete_at_ <= limit ||
        faults_.planted("mirror-misses-tombstones"))
        return {};
    return stop(
        fmt::format("the copy was behind for longer than delete.retention.ms, and the source has "
                    "compacted offsets from {} on, "
                    "so deleted keys could stay here",
                    position_.value()));
}

Result<std::vector<Buffer>> PartitionCopy::take(
    const Fetched& fetched, const LocalLog& log, Instant sent, Instant now, Decoder decoder) {
    CHECK(!is_stopped() && (comparison_ || copying_since_),
          "only a partition that has begun is fetched");
    const Offset end{fetched.high_watermark};
    if (end < std::max(log.end, fetch_offset()) || end > kMaxSourceOffset)
        return fail(ErrorCode::offset_out_of_range);
    shorter_since_.reset();
    if (end > source_end_) grown_since_ = confirmed_at_;
    source_end_ = end;
    source_stable_ = fetched.last_stable_offset < 0 ? end : Offset{fetched.last_stable_offset};
    source_start_ = std::max(floor_, Offset{fetched.log_start_offset});
    std::vector<Buffer> batches;
    if (comparison_) TRY_STATUS(compare(fetched, log, sent, decoder));
    if (comparison_) return batches;
    const Result<Selection> selection = select_batches(fetched, position_, faults_);
    if (!selection) return unreadable(selection.error());
    if (log.start == log.end) complete_at_ = sent;
    TRY_STATUS(check_tombstones(*selection, log, now));
    for (const Buffer& batch : selection->batches) {
        if (const Status made = rewrite_batch(batch, position_, decoder, batches); !made)
            return unreadable(made.error());
    }
    if (faults_.planted("mirror-keeps-producers") && batches.size() == selection->batches.size())
        batches = selection->batches;
    if (!batches.empty()) unreadable_count_ = 0;
    taken_end_ = selection->next;
    // Before the high watermark, a marker or a record is still to come, and makes the ends equal.
    const Offset new_end =
        batches.empty() ? log.end : BatchView(batches.back().span()).offset_end();
    if (taken_end_ == end && new_end < end) batches.push_back(filler_batch(end));
    confirm(sent);
    return batches;
}

void PartitionCopy::confirm(Instant sent) {
    if (!copying_since_) return;
    confirmed_at_ = sent;
    if (taken_end_ >= source_stable_) drained_at_ = sent;
    if (!readings_.empty() && readings_.back().source_end == source_end_) readings_.pop_back();
    if (readings_.size() == kMaxReadings) {
        // The one whose neighbours are closest goes, so that the rest stay spread over the whole lag.
        const auto span = [this](size_t i) { return readings_[i + 1].at - readings_[i - 1].at; };
        size_t densest = 1;
        for (size_t i = 2; i + 1 < kMaxReadings; ++i)
            densest = span(i) < span(densest) ? i : densest;
        readings_.erase(readings_.begin() + static_cast<std::ptrdiff_t>(densest));
    }
    readings_.push_back({sent, source_end_, std::max(grown_since_, sent + -kMaxStaleLeaderTime)});
}

void PartitionCopy::learn_range(Offset start, Offset end, const LocalLog& log, Instant now) {
    CHECK(!comparison_ && !copying_since_, "the range is read between two attempts");
    listed_start_ = floor_ = std::min(start, end);
    source_end_ = end;
    if (end >= log.end || log.end <= stored(key::kAcceptedEnd)) return shorter_since_.reset();
    if (!shorter_since_) shorter_since_ = now;
    // This stop ends by itself if the source gets the same records back.
    if (now - *shorter_since_ >= kShorterTimeout && text_in(entry_, key::kUnconfirmed).empty())
        entry_[key::kUnconfirmed] = fmt::format(
            "the source's log is shorter than this copy: it lacks the offsets {} to {}, and may "
            "differ below them",
            end.value(), log.end.value() - 1);
}

void PartitionCopy::report(const LocalLog& log, PartitionStatus& status) {
    const bool is_committed = copying_since_ && log.high_watermark == log.end;
    status.reached = is_committed ? std::max(position_, log.end) : log.high_watermark;
    while (!readings_.empty() && readings_.front().source_end <= status.reached) {
        current_at_ = readings_.front().at;
        complete_at_ = std::max(complete_at_, readings_.front().complete_at);
        readings_.erase(readings_.begin());
    }
    status.source_end = source_end_;
    status.current_at = current_at_;
    status.confirmed_at = confirmed_at_;
    status.complete_at = complete_at_;
    if (confirmed_at_ != kLongAgo)
        status.only_at_source =
            std::max<int64_t>(log.start - std::max(source_start_, listed_start_), 0);
    status.missed = stored(key::kMissed).value();
    status.reason = text_in(entry_, is_stopped() ? key::kStopped : key::kUnconfirmed);
    status.is_stopped = !status.reason.empty();
    if (status.is_stopped) return;
    if (copying_since_ && position_ >= source_stable_ && position_ < source_end_)
        status.reason = "a transaction is open at the source";
    if (source_end_ != kNoOffset && source_end_ < log.end)
        status.reason = "waiting for the source to reach the local end";
}

Offset PartitionCopy::wanted_start(const LocalLog& log, bool follows) const {
    const Offset start = follows && copying_since_ && source_start_ > stored(kKeptBelow)
                             ? std::max(source_start_, first_offset_)
                             : first_offset_;
    return start <= log.high_watermark ? start : kNoOffset;
}

}  // namespace ottla::mirroring
