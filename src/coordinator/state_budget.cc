// SPDX-License-Identifier: Apache-2.0
#include "coordinator/state_budget.h"

#include <algorithm>

namespace ottla::coordinator {

bool StateBudget::admit(size_t bytes, Growth growth, Instant now) {
    // The larger the state, the longer a measurement takes, and the rarer it is.
    constexpr size_t kBytesPerSecond = 32UZ * 1024 * 1024;
    if (now >= next_measurement_ || admitted_ > limit_ / 16) {
        measured_ = measure_();
        admitted_ = 0;
        if (measured_ <= limit_) {
            growth_limit_ = limit_;
        } else if (has_loaded_) {
            // Each load raises it, so it needs a bound.
            growth_limit_ = std::min(measured_ + limit_ / 4, 4 * limit_);
        }
        has_loaded_ = false;
        next_measurement_ = now + std::chrono::seconds(1 + measured_ / kBytesPerSecond);
    }
    if (measured_ + bytes > (growth == Growth::new_group ? limit_ / 4 * 3 : growth_limit_)) {
        on_reject_();
        return false;
    }
    admitted_ += bytes;
    return true;
}

}  // namespace ottla::coordinator
