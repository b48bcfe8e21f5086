// SPDX-License-Identifier: Apache-2.0
#include "coordinator/state_budget.h"

namespace ottla::coordinator {

bool StateBudget::admit(size_t bytes, Growth growth, Instant now) {
    // The larger the state, the longer a measurement takes, and the rarer it is.
    constexpr size_t kBytesPerSecond = 32UZ * 1024 * 1024;
    if (now >= next_measurement_ || admitted_ > limit_ / 16) {
        measured_ = measure_();
        admitted_ = 0;
        next_measurement_ = now + std::chrono::seconds(1 + measured_ / kBytesPerSecond);
    }
    if (measured_ + bytes > (growth == Growth::new_group ? limit_ / 4 * 3 : limit_)) {
        on_reject_();
        return false;
    }
    admitted_ += bytes;
    return true;
}

}  // namespace ottla::coordinator
