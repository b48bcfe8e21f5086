// SPDX-License-Identifier: Apache-2.0
// LogEnds: where a leader has seen its log end, and when. It gives the time up to which a backup is complete. The time
// of an upload does not, because a backup stops at the first open transaction, and other records may follow that.
//
// Invariant: the log had no record at or behind `end` at the time that `complete_at(end)` returns.
// pure
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "ottla/types.h"

namespace ottla::remote {

class LogEnds {
public:
    void note(Offset end, WallTime now);
    /// It forgets the earlier times. Nothing if the log was always seen to end later.
    std::optional<WallTime> complete_at(Offset end);

private:
    /// With rising offsets. A few of them are kept, so a result can be too early, but never too late.
    std::vector<std::pair<Offset, WallTime>> seen_;
};

}  // namespace ottla::remote
