// SPDX-License-Identifier: Apache-2.0
#include "storage/state/flush_state.h"

#include <algorithm>
#include <utility>

#include "ottla/check.h"

namespace ottla::storage {

namespace {

constexpr uint64_t kSeveralSegments = UINT64_MAX / 2;

}  // namespace

uint64_t FlushState::readable_end(Offset segment_base, uint64_t size) const {
    const TailBatch* const unwritten = next();
    if (unwritten == nullptr || segment_base < unwritten->segment_base) return size;
    return segment_base == unwritten->segment_base ? unwritten->position : 0;
}

void FlushState::append(const TailBatch& batch) {
    if (next_ == tail_.end()) {
        max_pending_bytes_ = 0;
    } else if (batch.position == 0) {
        max_pending_bytes_ = kSeveralSegments;
    }
    max_pending_bytes_ += batch.bytes;
    tail_.push_back(batch);
}

bool FlushState::has_work(size_t least, Offset durable_end) const {
    if (next_ >= tail_.end() || max_pending_bytes_ < least) return false;
    const TailBatch& first = tail_.at(next_);
    if (!first.group->durable) return false;
    if (least == 0) return true;
    uint64_t behind = tail_.find(durable_end);
    // Of a relaxed log the end runs ahead of the journal's syncs.
    while (behind > next_ && !tail_.at(behind - 1).group->durable) --behind;
    if (behind == next_) return false;
    const TailBatch& last = tail_.at(behind - 1);
    if (last.segment_base != first.segment_base) return true;
    return last.position_end() - first.position >= least;
}

FlushRun FlushState::next_run(size_t piece_bytes) const {
    const TailBatch& head = tail_.at(next_);
    FlushRun run{next_, next_, head.position, head.position};
    for (; run.behind < tail_.end() && run.size() < piece_bytes; ++run.behind) {
        const TailBatch& next = tail_.at(run.behind);
        const bool goes_on = next.segment_base == head.segment_base && next.position == run.end;
        if (!goes_on || !next.group->durable) break;
        run.end = next.position_end();
    }
    return run;
}

std::optional<FlushRun> FlushState::run_through(const JournalGroup& group) const {
    if (next_ == tail_.end()) return std::nullopt;
    const TailBatch& head = tail_.at(next_);
    FlushRun run{next_, next_, head.position, head.position};
    for (; run.behind < tail_.end(); ++run.behind) {
        const TailBatch& next = tail_.at(run.behind);
        if (next.group->sequence > group.sequence) break;
        if (next.segment_base != head.segment_base || next.position != run.end) return std::nullopt;
        run.end = next.position_end();
    }
    if (run.behind == run.first || tail_.at(run.behind - 1).group != &group) return std::nullopt;
    return run;
}

void FlushState::begin(const FlushRun& run) {
    CHECK(!under_way_end_ && run.first == next_, "one run at a time, where the one before ended");
    under_way_end_ = run.behind;
}

uint64_t FlushState::finish(const FlushRun& run) {
    const uint64_t end = *std::exchange(under_way_end_, std::nullopt);
    const uint64_t counted = std::min(end, tail_.end());
    if (counted > run.first) next_ = counted;
    if (next_ < tail_.end() && tail_.at(next_).segment_base == tail_.back().segment_base) {
        max_pending_bytes_ = tail_.back().position_end() - tail_.at(next_).position;
    }
    return std::max(counted, run.first);
}

void FlushState::forget_front() {
    CHECK(tail_.begin() < next_, "only batches that are in their files leave memory");
    tail_.pop_front();
}

void FlushState::forget_chunk(const Chunk& chunk) {
    while (!tail_.empty() && tail_.front().group->chunk == &chunk) forget_front();
}

void FlushState::forget_below(Offset segment_base) {
    while (!tail_.empty() && tail_.front().segment_base < segment_base) forget_front();
}

std::vector<TailBatch> FlushState::truncate(Offset boundary) {
    std::vector<TailBatch> unwritten;
    while (!tail_.empty() && tail_.back().base >= boundary) {
        if (tail_.end() - 1 >= next_) unwritten.push_back(tail_.back());
        tail_.pop_back();
    }
    if (!faults_.planted("late-flush-undoes-truncation") && under_way_end_) {
        under_way_end_ = std::min(*under_way_end_, tail_.end());
    }
    next_ = std::min(next_, tail_.end());
    return unwritten;
}

std::vector<TailBatch> FlushState::clear() {
    std::vector<TailBatch> unwritten;
    for (uint64_t number = next_; number < tail_.end(); ++number) {
        unwritten.push_back(tail_.at(number));
    }
    while (!tail_.empty()) tail_.pop_back();
    next_ = tail_.end();
    return unwritten;
}

}  // namespace ottla::storage
