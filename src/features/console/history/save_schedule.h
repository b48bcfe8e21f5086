// SPDX-License-Identifier: Apache-2.0
// SaveSchedule: when the history is written to its file. A large file is saved less often, so that the writes stay below
// a fixed rate. Saves for new events may be ahead of that rate for a while, because a crash often follows a change.
// pure
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "ottla/types.h"

namespace ottla::console::history {

class SaveSchedule {
public:
    explicit SaveSchedule(Instant now) : due_(now + kInterval), paid_until_(now) {}

    [[nodiscard]] bool is_due(Instant now, bool has_new_events) const {
        if (has_new_events) return now + kMaxAdvance >= paid_until_;
        return now >= std::max(due_, paid_until_);
    }
    void note_save(Instant now, size_t bytes) {
        due_ = now + kInterval;
        paid_until_ = std::max(paid_until_, now) + std::chrono::seconds(bytes / kMaxBytesPerSecond);
    }

private:
    static constexpr Duration kInterval = std::chrono::seconds(30);
    static constexpr size_t kMaxBytesPerSecond = 32UZ * 1024;
    static constexpr Duration kMaxAdvance = std::chrono::minutes(10);

    Instant due_;
    /// When all earlier saves would have ended at kMaxBytesPerSecond.
    Instant paid_until_;
};

}  // namespace ottla::console::history
