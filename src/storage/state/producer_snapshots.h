// SPDX-License-Identifier: Apache-2.0
// ProducerSnapshots: which snapshot files of producer state one log has. A start, or a truncation,
// makes the state anew from the newest one that fits and the batches behind it (producer_recovery.h).
//
// Invariant: offsets rise, and none describes records that a truncation has cut: once the log has
// grown again nobody could tell. pure
#pragma once

#include <algorithm>
#include <vector>

#include "ottla/check.h"
#include "ottla/test_faults.h"
#include "ottla/types.h"

namespace ottla::storage {

class ProducerSnapshots {
public:
    explicit ProducerSnapshots(TestFaults faults = {}) : faults_(faults) {}

    /// Rising.
    [[nodiscard]] const std::vector<Offset>& offsets() const { return offsets_; }
    [[nodiscard]] bool has(Offset offset) const {
        return std::ranges::find(offsets_, offset) != offsets_.end();
    }
    /// Offset 0, where nothing is known of producers, if there is none.
    [[nodiscard]] Offset newest() const { return offsets_.empty() ? Offset{0} : offsets_.back(); }
    /// Those that a crash may leave behind: these, `waiting` ones, and the last one of a clean stop
    /// that begins. One that nobody knows about would outlive a truncation.
    [[nodiscard]] std::vector<Offset> possible(std::vector<Offset> waiting, Offset log_end) const;

    /// One more, or another one of that offset.
    void add(Offset offset) {
        if (has(offset)) return;
        CHECK(newest() <= offset || faults_.planted("keep-snapshots-over-truncation"),
              "snapshots come in order");
        offsets_.push_back(offset);
    }
    /// The same at any place: the snapshot at the local start of a tiered log.
    void insert(Offset offset) {
        if (!has(offset)) offsets_.insert(std::ranges::lower_bound(offsets_, offset), offset);
    }
    void forget(Offset offset) { std::erase(offsets_, offset); }
    /// Those above `boundary`, the newest first: their files have to go.
    std::vector<Offset> truncate(Offset boundary);
    void clear() {
        offsets_.clear();
        planned_ = kNoOffset;
    }

    /// Bytes of the active segment behind the last interim snapshot (interim_snapshots.h).
    [[nodiscard]] uint64_t uncovered_bytes(Offset segment_base, uint64_t segment_size) const {
        return segment_size - (newest() > segment_base ? std::min(covered_, segment_size) : 0);
    }
    /// An interim snapshot at `offset` is `possible` from now on.
    void plan(Offset offset) { planned_ = offset; }
    /// Adds the planned one, which covers `segment_size`. False: a truncation or a newer one came first.
    bool add_planned(uint64_t segment_size);

    /// A clean stop is about to write one at the log's end.
    void expect_last() { last_comes_ = true; }

private:
    const TestFaults faults_;
    std::vector<Offset> offsets_;
    Offset planned_ = kNoOffset;
    uint64_t covered_ = 0;
    bool last_comes_ = false;
};

}  // namespace ottla::storage
