// SPDX-License-Identifier: Apache-2.0
#include "features/groups/streams/task_reconciliation.h"

#include <algorithm>

namespace ottla::coordinator {

namespace {

bool confirms_revocation(const TaskAssignment& current, const TaskReport& report) {
    // A report from an earlier epoch may predate the assignment of these tasks.
    if (!report.owned || (report.epoch != 0 && report.epoch != current.epoch)) return false;
    const Tasks& owned = *report.owned;
    return std::ranges::none_of(current.revoking, [&](const auto& entry) {
        const TaskId& task = entry.first;
        return current.assigned.contains(task) ? has_active(owned, task) : owned.contains(task);
    });
}

bool is_free_for(const StreamsGroup& group,
                 const std::string& member,
                 const TaskId& task,
                 TaskRole role,
                 const TestFaults& faults) {
    for (auto at = group.holders.lower_bound({task, ""});
         at != group.holders.end() && at->first == task; ++at) {
        if (at->second == member) continue;
        const StreamsMember& other = group.members.at(at->second);
        const std::string& process = group.members.at(member).info.process_id;
        if (other.info.process_id == process && !faults.planted("ignore-task-process"))
            return false;
        const bool are_both_active =
            role == TaskRole::active && other.current.active_since.contains(task);
        if (are_both_active && !faults.planted("assign-unreleased-task")) return false;
    }
    return true;
}

}  // namespace

TaskAssignment reconcile_tasks(const StreamsGroup& group,
                               const TaskReport& report,
                               const TestFaults& faults) {
    const TaskAssignment& current = group.members.at(report.member).current;
    if (!current.revoking.empty() && !confirms_revocation(current, report)) return current;

    const Tasks& target = group.target_of(report.member);
    TaskAssignment next{.epoch = current.epoch, .previous_epoch = current.previous_epoch};
    TaskCursor in_target(target);
    for (const auto& [task, role] : current.assigned) {
        const TaskRole* const wanted = in_target.find(task);
        // A static member may have come back in a process that holds the task already.
        if (wanted == nullptr || !is_free_for(group, report.member, task, role, faults)) {
            next.revoking.emplace_hint(next.revoking.end(), task, role);
        } else if (role == TaskRole::active && *wanted != role) {
            next.revoking.emplace_hint(next.revoking.end(), task, role);
            next.assigned.emplace_hint(next.assigned.end(), task, *wanted);
        } else {
            next.assigned.emplace_hint(next.assigned.end(), task, role);
        }
    }
    // Only a joining member is known to have nothing. Another one may be about to start a task
    // that it does not report yet.
    if (report.epoch == 0) next.revoking.clear();
    if (!next.revoking.empty()) {
        next.state = TaskAssignment::State::unrevoked;
    } else {
        if (next.epoch != group.assignment_epoch) next.previous_epoch = report.epoch;
        next.epoch = group.assignment_epoch;
        TaskCursor kept(next.assigned);
        for (const auto& [task, role] : target) {
            if (const TaskRole* const has = kept.find(task); has != nullptr && *has == role)
                continue;
            if (is_free_for(group, report.member, task, role, faults))
                next.assigned.insert_or_assign(next.assigned.end(), task, role);
        }
        if (next.assigned != target) next.state = TaskAssignment::State::unreleased;
    }
    for (const Tasks* tasks : {&next.assigned, &next.revoking}) {
        TaskCursor roles(current.assigned);
        TaskCursor epochs(current.active_since);
        for (const auto& [task, role] : *tasks) {
            if (role != TaskRole::active) continue;
            const TaskRole* const before = roles.find(task);
            const bool was_active = before != nullptr && *before == TaskRole::active;
            const int32_t since = was_active ? *epochs.find(task) : next.epoch;
            next.active_since.emplace_hint(next.active_since.end(), task, since);
        }
    }
    return next;
}

}  // namespace ottla::coordinator
