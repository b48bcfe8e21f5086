// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/offset_sync.h"

#include <algorithm>
#include <map>

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

constexpr Duration kMaxOffsetDelay = 60s;
constexpr const char* kStoringOffsets = "storing group offsets";

}  // namespace

void OffsetSync::await_records(const OffsetReading& reading) {
    if (has_pending_since(flush_since_) && pending_->at >= backfill_at_)
        return pending_->correct_ends(reading);
    pending_.reset();
    if (reading.groups.empty() && !groups_.has_marks()) {
        stored_since_ = reading.began;
        return context_.set_problem(kStoringOffsets, {});
    }
    pending_ = reading;
    pending_siblings_ = siblings_.names();
}

void OffsetSync::on_backfill(Instant at) { backfill_at_ = std::max(backfill_at_, at); }

Task<Status> OffsetSync::mark_for_backfill() {
    const Instant due = backfill_at_;
    if (marked_at_ < due) CO_TRY_STATUS(co_await groups_.mark_all_ahead());
    marked_at_ = due;
    co_return Status();
}

Task<> OffsetSync::settle(const Survey& survey) {
    const Status marked = co_await mark_for_backfill();
    if (!marked) co_return context_.set_problem(kStoringOffsets, marked);
    // Nothing tells whether a deleted sibling had all its records.
    if (pending_ && (pending_->at < backfill_at_ || !siblings_.all_exist(pending_siblings_)))
        pending_.reset();
    if (!pending_) co_return;
    const Instant began = pending_->began;
    const Instant read_at = pending_->at;
    Progress progress = std::max(progress_of(context_.image(), *pending_, survey),
                                 siblings_.progress_since(pending_siblings_, read_at));
    if (context_.faults().planted("mirror-offsets-early")) progress = Progress::reached;
    const bool is_flushed = stored_since_ < flush_since_ && began >= flush_since_ &&
                            context_.now() >= read_at + kMaxSiblingWait;
    // While the source is down, the older offsets are the ones that a failover needs.
    if (progress == Progress::behind && reader_.ends_read_at() < read_at + kMaxOffsetDelay &&
        !is_flushed)
        co_return;
    const Status committed = co_await groups_.commit(*std::exchange(pending_, std::nullopt), survey,
                                                     progress != Progress::reached);
    if (committed) stored_since_ = began;
    context_.set_problem(kStoringOffsets, committed);
}

bool OffsetSync::flush(Instant since) {
    if (stored_since_ >= since && !context_.state.problems.contains(kReadingOffsets)) return true;
    flush_since_ = std::max(flush_since_, since);
    return false;
}

/// An application that writes to the promoted topics may read others that stay mirrored. Nothing tells
/// which group that is, so all offsets are stored, even if some unrelated partition is behind.
Task<Status> OffsetSync::commit_for_promotion(OffsetReading reading,
                                              const Topics& topics,
                                              const Survey& survey,
                                              Instant read_at) {
    pending_.reset();
    CO_TRY_STATUS(co_await mark_for_backfill());
    const std::vector<std::string> siblings = siblings_.names();
    OffsetReading own = reading;
    own.keep_only(topics);
    std::map<std::string_view, size_t> own_offsets;
    for (const broker::MirroredGroup& group : own.groups)
        own_offsets[group.id] = group.offsets.size();
    std::erase_if(reading.groups, [&own_offsets](const broker::MirroredGroup& group) {
        return own_offsets.contains(group.id) && own_offsets.at(group.id) == group.offsets.size();
    });
    if (own.groups.empty() && reading.groups.empty()) co_return Status();
    Survey latest = survey;
    const auto measure = [&] {
        return std::max(progress_of(context_.image(), reading, latest),
                        siblings_.progress_since(siblings, read_at));
    };
    Progress progress = measure();
    for (const Instant until = context_.now() + (siblings.empty() ? Duration(1s) : kMaxSiblingWait);
         progress == Progress::behind && context_.now() < until;) {
        CO_TRY_STATUS(co_await context_.background.sleep_for(kSettleInterval / 2));
        latest = co_await context_.destination.survey(context_.mirror.name);
        progress = measure();
    }
    // Their own go by the survey that has confirmed them, so that none is left out.
    const bool is_ahead = progress != Progress::reached;
    CO_TRY_STATUS(co_await groups_.commit(std::move(own), survey, is_ahead));
    if (reading.groups.empty()) co_return Status();
    co_return co_await groups_.commit(std::move(reading), latest, is_ahead);
}

}  // namespace ottla::mirroring
