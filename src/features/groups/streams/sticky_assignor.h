// SPDX-License-Identifier: Apache-2.0
// The task assignor `sticky` of streams groups.
//
// Every task is active on one member. The members' numbers of active tasks differ by at most one,
// and so do their numbers of stateful ones, of which each process gets its share by its members.
// Within that, a task goes to its previous owner, else to a process that has its state, else
// to the least loaded process. A stateful task also gets standbys, each in another process, and
// with rack tags in the process that differs from the other copies in the most tags.
// pure
#pragma once

#include <string>
#include <vector>

#include "features/groups/streams/tasks.h"

namespace ottla::coordinator {

struct AssignorMember {
    std::string process;
    Tasks previous;
    /// The state that it reports to have on disk.
    TaskOffsets offsets;
    /// Its value for each rack-aware assignment tag. All members have the same number.
    std::vector<std::string> rack_tags;
};

struct AssignorSubtopology {
    std::string id;
    int32_t tasks = 0;
    bool is_stateful = false;
};

/// The tasks of each member, in their order. There must be a member.
std::vector<Tasks> assign_sticky(const std::vector<AssignorMember>& members,
                                 const std::vector<AssignorSubtopology>& subtopologies,
                                 size_t standby_replicas);

}  // namespace ottla::coordinator
