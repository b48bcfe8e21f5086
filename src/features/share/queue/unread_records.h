// SPDX-License-Identifier: Apache-2.0
// UnreadRecords: when the first of the records beyond a full queue is due, which tells a late queue from one that only holds
// many delays. It keeps a sample of the records that are due before all that follow them.
//
// Invariant: the time that it gives is that of a record which is still unread, so a queue is never called late wrongly.
// pure
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "ottla/check.h"
#include "ottla/types.h"

namespace ottla::share {

class UnreadRecords {
public:
    /// It has been shown the log up to here.
    [[nodiscard]] Offset end() const { return end_; }
    [[nodiscard]] std::optional<WallTime> first_due() const {
        return samples_.empty() ? std::nullopt : std::optional(samples_.front().due);
    }

    void add(Offset offset, WallTime due) {
        CHECK(offset >= end_, "records are added in offset order");
        end_ = offset + 1;
        while (!samples_.empty() && samples_.back().due >= due) samples_.pop_back();
        if (samples_.size() == kMaxSamples) {
            for (size_t i = 1; i < kMaxSamples / 2; ++i) samples_[i] = samples_[2 * i];
            samples_.resize(kMaxSamples / 2);
        }
        samples_.push_back({offset, due});
    }
    void skip_to(Offset end) { end_ = std::max(end_, end); }
    /// The queue has read the log up to `end`.
    void remove_below(Offset end) {
        samples_.erase(samples_.begin(),
                       std::ranges::lower_bound(samples_, end, {}, &Sample::offset));
        skip_to(end);
    }
    /// The queue has given up its last record.
    void put_back(Offset offset, WallTime due) {
        if (!samples_.empty() && samples_.front().due <= due) return;
        if (samples_.size() == kMaxSamples) samples_.erase(samples_.begin());
        samples_.insert(samples_.begin(), {offset, due});
    }

private:
    static constexpr size_t kMaxSamples = 256;
    struct Sample {
        Offset offset;
        WallTime due;
    };

    /// Offsets and times ascend.
    std::vector<Sample> samples_;
    Offset end_{0};
};

}  // namespace ottla::share
