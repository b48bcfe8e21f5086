// SPDX-License-Identifier: Apache-2.0
// One step of a streams group member towards its target assignment. It first revokes what it has to
// give up, in its old epoch. Then it moves to the target's epoch, and gets each new task as soon as
// that is free. A task that only changes its role stays with the member, and so does its state.
//
// Invariants: a task is active on at most one member, and a process holds it in at most one member.
// pure
#pragma once

#include <optional>
#include <string>

#include "features/groups/streams/streams_group.h"
#include "ottla/test_faults.h"

namespace ottla::coordinator {

/// What a heartbeat says about its member.
struct TaskReport {
    std::string member;
    int32_t epoch = 0;
    /// Absent if unchanged.
    std::optional<Tasks> owned;
};

TaskAssignment reconcile_tasks(const StreamsGroup& group,
                               const TaskReport& report,
                               const TestFaults& faults);

}  // namespace ottla::coordinator
