// SPDX-License-Identifier: Apache-2.0
// Rhythm: an adaptive timeout for a peer that is heard at regular intervals. It tracks the longest recent interval and
// forgets it slowly, so a peer on a busy machine or behind a slow link gets more time than a punctual one.
//
// The timeout is six such intervals, at least half a second and at most the configured limit. One long absence at most
// doubles it. A single one of more than three timeouts was an outage, not slowness, and changes nothing.
// Until ten intervals were seen it is the limit.
// pure
#pragma once

#include <algorithm>
#include <utility>

#include "ottla/types.h"

namespace ottla {

class Rhythm {
public:
    /// The interval at which Ottla's nodes let each other know that they are alive.
    static constexpr Duration kBeat = std::chrono::milliseconds(100);

    void learn(Duration interval, Duration limit) {
        const bool is_outage = is_known() && interval > kOutage * timeout(limit);
        if (!std::exchange(was_outage_, is_outage) && is_outage) return;
        if (is_known()) interval = std::min(interval, 2 * std::max(interval_, kBeat));
        interval = std::min(interval, limit / kMissedBeats);
        interval_ = std::max(interval, interval_ - interval_ / kMemory);
        samples_ = std::min(samples_ + 1, kFirstSamples);
    }
    [[nodiscard]] bool is_known() const { return samples_ == kFirstSamples; }
    [[nodiscard]] Duration interval() const { return interval_; }
    [[nodiscard]] Duration timeout(Duration limit) const {
        return is_known() ? std::min(std::max(kMissedBeats * interval_, kShortest), limit) : limit;
    }

private:
    static constexpr int kMissedBeats = 6;
    static constexpr int kOutage = 3;
    static constexpr int kFirstSamples = 10;
    static constexpr int kMemory = 64;
    static constexpr Duration kShortest = std::chrono::milliseconds(500);

    Duration interval_{};
    int samples_ = 0;
    bool was_outage_ = false;
};

}  // namespace ottla
