// SPDX-License-Identifier: Apache-2.0
// EndHistory: where a partition ended when somebody looked, so that an offset can be turned into the time since
// when it waits to be read, without a look into the log. Exact to the interval in which it lies. What is older than
// the first look needs the timestamps of some records. It keeps few samples, the older the wider apart. pure
#pragma once

#include <optional>
#include <vector>

#include "ottla/types.h"

namespace ottla::admin {

class EndHistory {
public:
    static constexpr size_t kMost = 16;
    static constexpr size_t kMaxTimestamps = 8;

    /// The partition ends at `end` now. `needed`: the smallest offset that somebody may still ask about. Each of the
    /// `groups` that read the partition adds one to both limits.
    void see(Instant now, Offset end, Offset needed, size_t groups = 0);
    /// The record at `offset` has arrived between two looks, so its age depends on no producer's clock.
    [[nodiscard]] bool is_observed(Offset offset) const { return offset >= observed_from_; }
    /// The record at `offset` is not observed, and its timestamp would improve `age`. Once the limit of timestamps is
    /// reached, that holds only for a record that is older than all of them.
    [[nodiscard]] bool needs_timestamp(Offset offset) const;
    /// The record at `offset` was written at `written`. This is ignored unless it `needs_timestamp`. Nothing means that
    /// its timestamp is no time in the past, and no timestamp of the partition is trusted then.
    void add_older(std::optional<Instant> written, Offset offset);
    /// How long the record at `offset` has been there; zero for one that is still to come.
    [[nodiscard]] Duration age(Instant now, Offset offset) const;
    [[nodiscard]] size_t size() const { return samples_.size(); }

private:
    struct Sample {
        Instant at;
        Offset end;
    };
    void thin_out(Instant now);

    std::vector<Sample> samples_;  // in the order of time
    Offset observed_from_{0};
    size_t groups_ = 0;
    size_t timestamps_ = 0;
    bool has_invalid_timestamp_ = false;
};

}  // namespace ottla::admin
