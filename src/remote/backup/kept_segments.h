// SPDX-License-Identifier: Apache-2.0
// Which of a partition's remote segments the backup still needs, after their deletion has started.
// pure
#pragma once

#include <cstdint>

#include "remote/format/remote_segment.h"

namespace ottla::remote {

/// By default, none.
struct KeptSegments {
    /// The lowest log start in a restore point.
    Offset from{INT64_MAX};
    WallTime deleted_after{INT64_MAX};
    /// A held point may name a segment whose copy has finished only in the history that was lost.
    bool with_unfinished = false;

    [[nodiscard]] bool contains(const RemoteSegment& segment, bool was_finished) const {
        return segment.state == SegmentState::delete_started &&
               (segment.event_time > deleted_after ||
                (segment.end > from && (was_finished || with_unfinished)));
    }
};

}  // namespace ottla::remote
