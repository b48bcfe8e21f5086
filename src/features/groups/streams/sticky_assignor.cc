// SPDX-License-Identifier: Apache-2.0
#include "features/groups/streams/sticky_assignor.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "ottla/check.h"

namespace ottla::coordinator {

namespace {

/// Divides tasks evenly among members, and the remainder among processes by their sizes.
class TaskQuota {
public:
    TaskQuota(size_t tasks, size_t members, const std::vector<size_t>& process_sizes)
        : min_(tasks / members), unassigned_(tasks % members) {
        for (const size_t size : process_sizes) {
            const size_t share = tasks % members * size;
            extras_.push_back({share / members, share % members != 0});
            unassigned_ -= share / members;
        }
    }

    /// Whether a member of `process` that has `load` tasks may have another, which is then counted.
    bool take(size_t process, size_t load) {
        if (load != min_) return load < min_;
        Extra& extra = extras_[process];
        if (extra.reserved > 0) {
            --extra.reserved;
            return true;
        }
        if (unassigned_ == 0 || !std::exchange(extra.may_round_up, false)) return false;
        --unassigned_;
        return true;
    }

private:
    struct Extra {
        size_t reserved = 0;
        bool may_round_up = false;
    };

    size_t min_;
    size_t unassigned_;
    std::vector<Extra> extras_;
};

class StickyAssignment {
public:
    StickyAssignment(const std::vector<AssignorMember>& members,
                     const std::vector<AssignorSubtopology>& subtopologies)
        : members_(members), loads_(members.size()) {
        std::map<std::string, size_t> process_ids;
        for (size_t member = 0; member < members.size(); ++member) {
            const size_t process =
                process_ids.emplace(members[member].process, process_ids.size()).first->second;
            process_of_.push_back(process);
            processes_.resize(process_ids.size());
            processes_[process].members.emplace(0, member);
            by_load_.emplace(0, process);
        }
        for (const AssignorSubtopology& one : subtopologies) subtopologies_[one.id].given = &one;
        for (auto& [id, one] : subtopologies_) {
            one.first_task = tasks_.size();
            for (int32_t index = 0; index < one.given->tasks; ++index)
                tasks_.push_back({.subtopology = one.given, .partition = index});
        }
        find_candidates();
    }

    std::vector<Tasks> run(size_t standby_replicas) {
        assign_active(/*stateful=*/true);
        assign_active(/*stateful=*/false);
        assign_standbys(std::min(standby_replicas, processes_.size() - 1));
        std::vector<Tasks> targets(members_.size());
        for (const Placement& task : tasks_) {
            for (const size_t member : task.owners) {
                targets[member].emplace_hint(
                    targets[member].end(), TaskId{task.subtopology->id, task.partition},
                    member == task.owners.front() ? TaskRole::active : TaskRole::standby);
            }
        }
        return targets;
    }

private:
    /// Pairs of a load and an index.
    using ByLoad = std::set<std::pair<size_t, size_t>>;
    struct Process {
        ByLoad members;
        size_t tasks = 0;
    };
    struct TaskRange {
        const AssignorSubtopology* given = nullptr;
        size_t first_task = 0;
    };
    struct Placement {
        const AssignorSubtopology* subtopology = nullptr;
        int32_t partition = 0;
        /// The members that have its state, the most recent state first.
        std::vector<size_t> candidates;
        /// The member on which it is active, and then those with its standbys.
        std::vector<size_t> owners;
    };

    [[nodiscard]] std::optional<size_t> index_of(const TaskId& id) const {
        const auto found = subtopologies_.find(id.subtopology);
        if (found == subtopologies_.end() || id.partition < 0 ||
            id.partition >= found->second.given->tasks)
            return std::nullopt;
        return found->second.first_task + static_cast<size_t>(id.partition);
    }

    void find_candidates() {
        std::multimap<int64_t, std::pair<size_t, size_t>> on_disk;
        for (size_t member = 0; member < members_.size(); ++member) {
            const AssignorSubtopology* current = nullptr;
            double rank = 0;
            for (const auto& [id, role] : members_[member].previous) {
                const std::optional<size_t> task = index_of(id);
                if (!task) continue;
                std::vector<size_t>& list = tasks_[*task].candidates;
                list.insert(role == TaskRole::active ? list.begin() : list.end(), member);
                if (role != TaskRole::active) continue;
                const AssignorSubtopology* const of = tasks_[*task].subtopology;
                rank = std::exchange(current, of) == of ? rank + 1 : 0.5;
                previous_owners_[rank / of->tasks].emplace_back(*task, member);
            }
            for (const auto& [id, offset] : members_[member].offsets) {
                const std::optional<size_t> task = index_of(id);
                if (task && offset >= 0) on_disk.insert({-offset, {*task, member}});
            }
        }
        for (const auto& [order, state] : on_disk)
            tasks_[state.first].candidates.push_back(state.second);
    }

    [[nodiscard]] bool is_in(const Placement& task, size_t process) const {
        return std::ranges::any_of(task.owners,
                                   [&](size_t owner) { return process_of_[owner] == process; });
    }

    [[nodiscard]] std::pair<size_t, size_t> load_of(size_t process) const {
        constexpr size_t kScale = 1'000'000;
        return {processes_[process].tasks * kScale / processes_[process].members.size(), process};
    }

    [[nodiscard]] size_t least_loaded_member(size_t process) const {
        return processes_[process].members.begin()->second;
    }

    void place(Placement& task, size_t member) {
        const size_t index = process_of_[member];
        CHECK(!is_in(task, index), "a process has a task once");
        task.owners.push_back(member);
        Process& process = processes_[index];
        by_load_.erase(load_of(index));
        process.members.erase({loads_[member], member});
        ++process.tasks;
        process.members.emplace(++loads_[member], member);
        by_load_.insert(load_of(index));
    }

    /// The stateless tasks come second, and even out the totals.
    [[nodiscard]] TaskQuota quota_for(bool stateful) const {
        size_t count = 0;
        for (const Placement& task : tasks_)
            count += !stateful || task.subtopology->is_stateful ? 1U : 0U;
        std::vector<size_t> sizes;
        sizes.reserve(processes_.size());
        for (const Process& process : processes_) sizes.push_back(process.members.size());
        TaskQuota quota(count, members_.size(), sizes);
        for (size_t member = 0; member < members_.size(); ++member) {
            if (loads_[member] > 0) quota.take(process_of_[member], loads_[member] - 1);
        }
        return quota;
    }

    void assign_active(bool stateful) {
        TaskQuota quota = quota_for(stateful);
        const auto offer = [&](Placement& task, size_t member) {
            if (!task.owners.empty() || task.subtopology->is_stateful != stateful) return true;
            if (!quota.take(process_of_[member], loads_[member])) return false;
            place(task, member);
            return true;
        };
        for (const auto& [share, owners] : previous_owners_) {
            for (const auto& [task, member] : owners) offer(tasks_[task], member);
        }
        for (Placement& task : tasks_) {
            for (const size_t member : task.candidates) {
                if (offer(task, member) || offer(task, least_loaded_member(process_of_[member])))
                    break;
            }
        }
        for (Placement& task : tasks_) {
            while (!offer(task, least_loaded_member(by_load_.begin()->second))) {
                by_load_.erase(by_load_.begin());
                CHECK(!by_load_.empty(), "the quotas add up to the number of tasks");
            }
        }
        for (size_t process = 0; process < processes_.size(); ++process)
            by_load_.insert(load_of(process));
    }

    /// In how many rack tags a process equals one that has the task already.
    [[nodiscard]] size_t shared_tags(const Placement& task, size_t process) const {
        const auto& tags = members_[least_loaded_member(process)].rack_tags;
        size_t shared = 0;
        for (const size_t owner : task.owners) {
            const auto& theirs = members_[least_loaded_member(process_of_[owner])].rack_tags;
            for (size_t i = 0; i < tags.size(); ++i) shared += tags[i] == theirs[i] ? 1U : 0U;
        }
        return shared;
    }

    /// The number of shared tags, and the least loaded of the processes with so few.
    [[nodiscard]] std::pair<size_t, size_t> best_for_standby(const Placement& task) const {
        std::pair<size_t, size_t> best{SIZE_MAX, 0};
        for (const auto& [load, process] : by_load_) {
            if (is_in(task, process)) continue;
            if (const size_t shared = shared_tags(task, process); shared < best.first)
                best = {shared, process};
            if (best.first == 0) break;
        }
        return best;
    }

    void assign_standbys(size_t replicas) {
        size_t total = 0;
        for (const Placement& task : tasks_)
            total += task.subtopology->is_stateful ? replicas + 1 : 1;
        const size_t max_load = (total + members_.size() - 1) / members_.size();
        const auto needs_standby = [replicas](const Placement& task) {
            return task.subtopology->is_stateful && task.owners.size() <= replicas;
        };
        for (Placement& task : tasks_) {
            for (const size_t member : task.candidates) {
                const size_t process = process_of_[member];
                if (needs_standby(task) && loads_[member] < max_load && !is_in(task, process) &&
                    shared_tags(task, process) == best_for_standby(task).first) {
                    place(task, member);
                }
            }
        }
        for (Placement& task : tasks_) {
            while (needs_standby(task))
                place(task, least_loaded_member(best_for_standby(task).second));
        }
    }

    const std::vector<AssignorMember>& members_;
    std::vector<size_t> process_of_;
    std::vector<Process> processes_;
    ByLoad by_load_;
    std::map<std::string, TaskRange> subtopologies_;
    /// In the order of their ids.
    std::vector<Placement> tasks_;
    /// The number of tasks of each member.
    std::vector<size_t> loads_;
    /// The tasks that were active and their members, by the share of the subtopology that the member
    /// has with that task. So a member with too many keeps the same share of every subtopology.
    std::map<double, std::vector<std::pair<size_t, size_t>>> previous_owners_;
};

}  // namespace

std::vector<Tasks> assign_sticky(const std::vector<AssignorMember>& members,
                                 const std::vector<AssignorSubtopology>& subtopologies,
                                 size_t standby_replicas) {
    CHECK(!members.empty(), "tasks are assigned when a member sends a heartbeat");
    return StickyAssignment(members, subtopologies).run(standby_replicas);
}

}  // namespace ottla::coordinator
