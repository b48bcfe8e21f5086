// SPDX-License-Identifier: Apache-2.0
// DueTimes: a histogram of the times at which the records of a partition are due. It need not know which of them are
// finished: one that is not due cannot be, and n unfinished ones are at least as late as the n that became due last.
//
// Invariant: it errs only towards "not due" and "less late", by at most a bucket. Buckets are a second wide, and double
// until kMaxBuckets cover all times.
// pure
#pragma once

#include <cstdint>
#include <vector>

#include "ottla/types.h"

namespace ottla::admin {

class DueTimes {
public:
    static constexpr size_t kMaxBuckets = 1024;

    /// It has been shown the offsets below this.
    [[nodiscard]] Offset end() const { return end_; }
    /// The offsets from `end()` up to `end` are due then.
    void add(Offset end, WallTime due);
    /// For markers and gaps, which count like the record before them.
    void skip_to(Offset end) { add(end, last_due_); }
    /// All below are finished. It starts over if that has gone back.
    void set_start(Offset start);

    [[nodiscard]] int64_t not_due(WallTime now) const;
    /// For how long the first of the last `count` records that became due has been so, in milliseconds.
    [[nodiscard]] int64_t lateness(int64_t count, WallTime now) const;

private:
    struct Bucket {
        WallTime last_due;
        Offset end;
        int64_t count = 0;
    };

    void insert(const Bucket& added);

    /// By time.
    std::vector<Bucket> buckets_;
    int64_t width_ms_ = 1000;
    Offset start_{0};
    Offset end_{0};
    WallTime last_due_{INT64_MAX};
};

}  // namespace ottla::admin
