// SPDX-License-Identifier: Apache-2.0
#include "storage/state/flush_state.h"

#include <algorithm>
#include <utility>

#include "ottla/check.h"

namespace ottla::storage {

Chain part_of(const Chain& bytes, uint64_t skipped, uint64_t size) {
    Chain part;
    for (const Buffer& piece : bytes.pieces()) {
        if (skipped >= piece.size()) {
            skipped -= piece.size();
            continue;
        }
        const size_t taken = std::min<uint64_t>(piece.size() - skipped, size);
        part.append(piece.slice(skipped, taken));
        skipped = 0;
        size -= taken;
        if (size == 0) break;
    }
    return part;
}

namespace {

constexpr uint64_t kSeveralSegments = UINT64_MAX / 2;

/// The run ends at `run.end`, which may be inside its last batch.
void note_partial_batch(FlushRun& run, const LogTail& tail) {
    run.whole = run.behind;
    if (run.behind > run.first && tail.at(run.behind - 1).position_end() > run.end) {
        --run.whole;
        run.part = static_cast<uint32_t>(run.end - tail.at(run.whole).position);
    }
}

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
    return last.position_end() - first.position - written_part_ >= least;
}

FlushRun FlushState::next_run(const FlushRules& rules) const {
    const TailBatch& head = tail_.at(next_);
    FlushRun run;
    run.first = run.behind = next_;
    run.base = head.position;
    run.begin = run.end = head.position + written_part_;
    uint64_t follows = head.position;
    while (run.behind < tail_.end() && run.size() < rules.piece_bytes) {
        const TailBatch& next = tail_.at(run.behind);
        const bool goes_on = next.segment_base == head.segment_base && next.position == follows;
        if (!goes_on || !next.group->durable) break;
        follows = run.end = next.position_end();
        ++run.behind;
    }
    const size_t block = rules.block_bytes;
    const uint64_t blocks_from = (run.begin + block - 1) / block * block;
    const uint64_t blocks_end = run.end / block * block;
    if (rules.direct_least && blocks_end >= blocks_from + std::max(*rules.direct_least, block)) {
        run.direct_from = blocks_from;
        run.end = blocks_end;
        while (tail_.at(run.behind - 1).position >= run.end) --run.behind;
    }
    note_partial_batch(run, tail_);
    return run;
}

std::optional<FlushRun> FlushState::run_through(const JournalGroup& group,
                                                size_t block_bytes) const {
    if (next_ == tail_.end()) return std::nullopt;
    const TailBatch& head = tail_.at(next_);
    FlushRun run;
    run.first = run.behind = next_;
    run.begin = (head.position + written_part_) / block_bytes * block_bytes;
    run.direct_from = run.begin;
    for (run.base = head.position; run.base > run.begin; ++run.lead) {
        if (next_ - run.lead == tail_.begin()) break;
        const TailBatch& before = tail_.at(next_ - run.lead - 1);
        if (before.segment_base != head.segment_base || before.position_end() != run.base) break;
        run.base = before.position;
    }
    for (run.end = head.position; run.behind < tail_.end(); ++run.behind) {
        const TailBatch& next = tail_.at(run.behind);
        if (next.group->sequence > group.sequence) break;
        if (next.segment_base != head.segment_base || next.position != run.end) return std::nullopt;
        run.end = next.position_end();
    }
    if (run.behind == run.first || tail_.at(run.behind - 1).group != &group) return std::nullopt;
    run.whole = run.behind;
    return run;
}

Chain FlushState::bytes_of(const FlushRun& run) const {
    Chain bytes = tail_.gather(run.first - run.lead, run.behind);
    if (run.begin <= run.base && bytes.size() == run.end - run.base) return bytes;
    return part_of(bytes, run.begin - run.base, run.size());
}

void FlushState::begin(const FlushRun& run) {
    CHECK(!under_way_end_ && run.first == next_, "one run at a time, where the one before ended");
    under_way_end_ = run.behind;
}

uint64_t FlushState::finish(const FlushRun& run) {
    const uint64_t end = *std::exchange(under_way_end_, std::nullopt);
    const uint64_t whole = faults_.planted("count-unwritten-rest") ? run.behind : run.whole;
    const uint64_t counted = std::min({end, tail_.end(), whole});
    if (counted > run.first) {
        next_ = counted;
        written_part_ = 0;
    }
    if (next_ < tail_.end() && tail_.at(next_).segment_base == tail_.back().segment_base) {
        max_pending_bytes_ = tail_.back().position_end() - tail_.at(next_).position;
    }
    // A batch of which a part is written may have been cut away meanwhile; another took its number.
    if (run.part > 0 && end == run.behind && counted == run.whole) written_part_ = run.part;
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
    const bool part_is_cut = next_ >= tail_.end();
    if (part_is_cut && !faults_.planted("keep-part-over-truncation")) written_part_ = 0;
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
    written_part_ = 0;
    return unwritten;
}

}  // namespace ottla::storage
