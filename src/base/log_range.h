// SPDX-License-Identifier: Apache-2.0
// LogRange: the offsets that consumers can read in a partition, and a group's lag in them. pure
#pragma once

#include <algorithm>
#include <cstdint>

#include "ottla/types.h"

namespace ottla {

struct LogRange {
    Offset start{0};
    /// The high watermark.
    Offset end{0};

    /// The records that a group at `position` will still get; deleted ones do not count. A share
    /// group has `finished` some of those after its position already.
    [[nodiscard]] int64_t lag(Offset position, int64_t finished = 0) const {
        const int64_t unread = end - std::min(std::max(position, Offset{0}), end) - finished;
        return std::max<int64_t>(std::min(unread, end - start), 0);
    }
};

}  // namespace ottla
