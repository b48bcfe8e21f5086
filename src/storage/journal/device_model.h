// SPDX-License-Identifier: Apache-2.0
// DeviceModel: what one journal has learned about its device from the durations of its commits. Every decision that
// depends on the device's speed reads it here (commit_planner.h).
//
// It assumes that a commit takes a fixed time plus a time for each byte, and that everything else, such as other
// writers or a busy CPU, can only make a commit slower.
// pure
#pragma once

#include <cstddef>
#include <cstdint>

#include "ottla/types.h"

namespace ottla::storage {

enum class Route : uint8_t {
    journal,  ///< The commit was one synced write to the journal file.
    direct,   ///< The commit also wrote batches to their segments, and synced those.
};

struct CommitSample {
    /// The size of the group's entries.
    size_t bytes = 0;
    Route route = Route::journal;
    /// For how long the journal had nothing to do before this commit.
    Duration idle{};
    Duration took{};
    /// The part of `took` in which the shard was running, and so could not notice that the commit had ended.
    Duration shard_busy{};
    /// The commit window was nearly used up, by this commit and the entries behind it.
    bool is_full = false;
    /// The blocks of the journal file were zeroed. If not, the file system had to commit its own journal too.
    bool is_zeroed = true;
};

double bytes_per_second(size_t bytes, Duration time);

class DeviceModel {
public:
    /// A synced write to a segment waits for this many device writes in a row: the records, the file system's
    /// journal and its commit record.
    static constexpr int kDirectLatencies = 3;

    /// Only commits of at least `large_commit_bytes` count for `speed`.
    explicit DeviceModel(size_t large_commit_bytes) : large_commit_bytes_(large_commit_bytes) {}

    void note_commit(const CommitSample& commit);

    /// The duration of a small commit through the journal. It is zero before the first commit.
    [[nodiscard]] Duration latency() const { return latency_; }
    /// The duration of a small commit by `route`.
    [[nodiscard]] Duration fixed_cost(Route route) const;
    /// The bytes per second of recent large commits. It is zero if there were none.
    [[nodiscard]] double speed() const {
        return seconds_per_byte_ == 0 ? 0 : 1 / seconds_per_byte_;
    }
    /// The route of the newest large commit.
    [[nodiscard]] Route route() const { return route_; }
    [[nodiscard]] Duration last_commit_time() const { return last_commit_time_; }

private:
    void measure_latency(const CommitSample& commit);
    void measure_speed(const CommitSample& commit);

    const size_t large_commit_bytes_;
    Duration latency_{};
    Duration fastest_ = Duration::max();
    /// The fastest of the current series of small commits, and the length of that series.
    Duration fastest_small_ = Duration::max();
    size_t small_commits_ = 0;
    /// The average is taken over time, not over speed, so a slow commit counts for as long as it took.
    double seconds_per_byte_ = 0;
    Route route_ = Route::journal;
    Duration last_commit_time_{};
};

}  // namespace ottla::storage
