// SPDX-License-Identifier: Apache-2.0
#include "features/groups/streams/sticky_assignor.h"

#include <algorithm>
#include <set>

#include "features/groups/even_quota.h"
#include "ottla/check.h"

namespace ottla::coordinator {

namespace {

class StickyAssignment {
public:
    StickyAssignment(const std::vector<AssignorMember>& members,
                     const std::vector<AssignorSubtopology>& subtopologies)
        : members_(members), targets_(members.size()) {
        std::map<std::string, size_t> process_ids;
        for (size_t member = 0; member < members.size(); ++member) {
            const size_t process =
                process_ids.emplace(members[member].process, process_ids.size()).first->second;
            process_of_.push_back(process);
            processes_.resize(process_ids.size());
            processes_[process].members.emplace(0, member);
            by_load_.emplace(0, process);
        }
        for (const AssignorSubtopology& one : subtopologies) {
            for (int32_t index = 0; index < one.tasks; ++index)
                tasks_[{one.id, index}].is_stateful = one.is_stateful;
        }
        find_candidates();
    }

    std::vector<Tasks> run(size_t standby_replicas) {
        assign_active();
        for (size_t process = 0; process < processes_.size(); ++process)
            by_load_.insert(load_of(process));
        assign_standbys(std::min(standby_replicas, processes_.size() - 1));
        return std::move(targets_);
    }

private:
    /// Pairs of a load and an index.
    using ByLoad = std::set<std::pair<size_t, size_t>>;
    struct Process {
        ByLoad members;
        size_t tasks = 0;
    };
    struct Placement {
        bool is_stateful = false;
        /// The members that have its state, the most recent state first.
        std::vector<size_t> candidates;
        std::set<size_t> processes;
    };

    void find_candidates() {
        std::multimap<int64_t, std::pair<Placement*, size_t>> on_disk;
        for (size_t member = 0; member < members_.size(); ++member) {
            for (const auto& [id, role] : members_[member].previous) {
                if (!tasks_.contains(id)) continue;
                std::vector<size_t>& list = tasks_[id].candidates;
                list.insert(role == TaskRole::active ? list.begin() : list.end(), member);
            }
            for (const auto& [id, offset] : members_[member].offsets) {
                if (offset >= 0 && tasks_.contains(id))
                    on_disk.insert({-offset, {&tasks_[id], member}});
            }
        }
        for (const auto& [order, state] : on_disk) state.first->candidates.push_back(state.second);
    }

    [[nodiscard]] std::pair<size_t, size_t> load_of(size_t process) const {
        constexpr size_t kScale = 1'000'000;
        return {processes_[process].tasks * kScale / processes_[process].members.size(), process};
    }

    [[nodiscard]] size_t least_loaded_member(size_t process) const {
        return processes_[process].members.begin()->second;
    }

    void place(const TaskId& id, TaskRole role, size_t member) {
        const size_t index = process_of_[member];
        const bool is_first = tasks_.at(id).processes.insert(index).second;
        CHECK(is_first, "a process has a task once");
        Process& process = processes_[index];
        by_load_.erase(load_of(index));
        process.members.erase({targets_[member].size(), member});
        targets_[member].emplace(id, role);
        ++process.tasks;
        process.members.emplace(targets_[member].size(), member);
        by_load_.insert(load_of(index));
    }

    void assign_active() {
        EvenQuota quota(tasks_.size(), members_.size());
        const auto offer = [&](const TaskId& id, size_t member) {
            if (!tasks_.at(id).processes.empty()) return true;
            if (!quota.take(targets_[member].size())) return false;
            place(id, TaskRole::active, member);
            return true;
        };
        // By partition, so that a member with too many tasks keeps some of every subtopology.
        std::set<std::pair<int32_t, std::string>> by_partition;
        for (const auto& [id, task] : tasks_) by_partition.emplace(id.partition, id.subtopology);
        for (const auto& [partition, subtopology] : by_partition) {
            const TaskId id{subtopology, partition};
            for (const size_t member : tasks_.at(id).candidates) {
                if (has_active(members_[member].previous, id)) offer(id, member);
            }
        }
        for (const auto& [id, task] : tasks_) {
            for (const size_t member : task.candidates) {
                if (offer(id, member) || offer(id, least_loaded_member(process_of_[member]))) break;
            }
        }
        for (const auto& [id, task] : tasks_) {
            while (!offer(id, least_loaded_member(by_load_.begin()->second))) {
                by_load_.erase(by_load_.begin());
                CHECK(!by_load_.empty(), "the quotas add up to the number of tasks");
            }
        }
    }

    /// In how many rack tags a process equals one that has the task already.
    [[nodiscard]] size_t shared_tags(const Placement& task, size_t process) const {
        const auto& tags = members_[least_loaded_member(process)].rack_tags;
        size_t shared = 0;
        for (const size_t other : task.processes) {
            const auto& theirs = members_[least_loaded_member(other)].rack_tags;
            for (size_t i = 0; i < tags.size(); ++i) shared += tags[i] == theirs[i] ? 1U : 0U;
        }
        return shared;
    }

    /// The number of shared tags, and the least loaded of the processes with so few.
    [[nodiscard]] std::pair<size_t, size_t> best_for_standby(const Placement& task) const {
        std::pair<size_t, size_t> best{SIZE_MAX, 0};
        for (const auto& [load, process] : by_load_) {
            if (task.processes.contains(process)) continue;
            if (const size_t shared = shared_tags(task, process); shared < best.first)
                best = {shared, process};
            if (best.first == 0) break;
        }
        return best;
    }

    void assign_standbys(size_t replicas) {
        size_t total = 0;
        for (const auto& [id, task] : tasks_) total += task.is_stateful ? replicas + 1 : 1;
        const size_t max_load = (total + members_.size() - 1) / members_.size();
        const auto needs_standby = [replicas](const Placement& task) {
            return task.is_stateful && task.processes.size() <= replicas;
        };
        for (const auto& [id, task] : tasks_) {
            for (const size_t member : task.candidates) {
                const size_t process = process_of_[member];
                if (needs_standby(task) && targets_[member].size() < max_load &&
                    !task.processes.contains(process) &&
                    shared_tags(task, process) == best_for_standby(task).first) {
                    place(id, TaskRole::standby, member);
                }
            }
        }
        for (const auto& [id, task] : tasks_) {
            while (needs_standby(task))
                place(id, TaskRole::standby, least_loaded_member(best_for_standby(task).second));
        }
    }

    const std::vector<AssignorMember>& members_;
    std::vector<size_t> process_of_;
    std::vector<Process> processes_;
    ByLoad by_load_;
    std::map<TaskId, Placement> tasks_;
    std::vector<Tasks> targets_;
};

}  // namespace

std::vector<Tasks> assign_sticky(const std::vector<AssignorMember>& members,
                                 const std::vector<AssignorSubtopology>& subtopologies,
                                 size_t standby_replicas) {
    CHECK(!members.empty(), "tasks are assigned when a member sends a heartbeat");
    return StickyAssignment(members, subtopologies).run(standby_replicas);
}

}  // namespace ottla::coordinator
