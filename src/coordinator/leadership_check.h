// SPDX-License-Identifier: Apache-2.0
// A write that changes nothing, by which a coordinator proves that it still is one (ADR 0092).
//
// A coordinator that is cut off does not know that another one has taken over, and would answer reads from old state.
// It cannot commit, though: once this write is committed, the state has everything that was committed anywhere before
// the write began. pure
#pragma once

#include "coordinator/machine.h"

namespace ottla::coordinator {

struct StillLeading {};

/// Answers `ticket` with StillLeading, or fails as any write does. `tombstone` has a key that cannot exist, and always
/// the same one, so Kafka replays it and compaction keeps one.
inline void check_leadership(Ticket ticket, StateRecord tombstone, Effects& effects) {
    Write& write = effects.writes.emplace_back();
    write.records.push_back(std::move(tombstone));
    write.replies.push_back({ticket, Answer::of(StillLeading{})});
}

}  // namespace ottla::coordinator
