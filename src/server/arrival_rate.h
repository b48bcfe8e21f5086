// SPDX-License-Identifier: Apache-2.0
// ArrivalRate: how fast one frame has been arriving in the last two to four seconds. Time in which the broker did not
// read is left out, and a burst at the beginning is soon forgotten.
// pure
#pragma once

#include <algorithm>
#include <cstddef>

#include "ottla/types.h"

namespace ottla::broker {

class ArrivalRate {
public:
    /// The broker stops reading. The rate stays until there is a new one.
    void pause() { is_running_ = false; }
    /// `arrived` is all of the frame so far.
    void update(Instant now, size_t arrived) {
        const Sample current{now, arrived};
        if (!is_running_) older_ = newer_ = last_progress_ = current;
        is_running_ = true;
        if (arrived != last_progress_.bytes) last_progress_ = current;
        if (now - newer_.at >= kHalfWindow) {
            older_ = newer_;
            newer_ = current;
        }
        if (now - older_.at < kMinWindow) return;
        const std::chrono::duration<double> elapsed = now - older_.at;
        bytes_per_second_ = static_cast<double>(arrived - older_.bytes) / elapsed.count();
    }

    [[nodiscard]] bool is_slow() const { return bytes_per_second_ < kFastRate; }
    [[nodiscard]] Duration time_for(size_t bytes) const {
        const double seconds = static_cast<double>(bytes) / std::max(bytes_per_second_, 1.0);
        return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
    }
    [[nodiscard]] Duration silence(Instant now) const { return now - last_progress_.at; }

private:
    static constexpr double kFastRate = 1024 * 1024;
    static constexpr Duration kMinWindow = std::chrono::milliseconds(500);
    static constexpr Duration kHalfWindow = std::chrono::seconds(2);

    struct Sample {
        Instant at;
        size_t bytes = 0;
    };

    Sample older_;
    Sample newer_;
    Sample last_progress_;
    double bytes_per_second_ = kFastRate;
    bool is_running_ = false;
};

}  // namespace ottla::broker
