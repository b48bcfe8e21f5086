// SPDX-License-Identifier: Apache-2.0
// The tasks of a streams group, and their lists in requests, responses and records.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace ottla::coordinator {

/// For one group. A member's assignment record with that many still fits into a batch.
inline constexpr size_t kMaxStreamsTasks = 100'000;

struct TaskId {
    std::string subtopology;
    int32_t partition = 0;
    auto operator<=>(const TaskId&) const = default;
};

enum class TaskRole : uint8_t { active, standby, warmup };

/// A member has a task in one role. Tasks mostly come in order, so insertions give the end as a hint.
using Tasks = std::map<TaskId, TaskRole>;
using TaskOffsets = std::map<TaskId, int64_t>;

/// Looks up ascending tasks in a map, in one pass over it.
template <class Value>
class TaskCursor {
public:
    explicit TaskCursor(const std::map<TaskId, Value>& map) : at_(map.begin()), end_(map.end()) {}

    /// Null if the map does not have the task.
    const Value* find(const TaskId& task) {
        for (; at_ != end_; ++at_) {
            if (const auto order = at_->first <=> task; order >= 0)
                return order == 0 ? &at_->second : nullptr;
        }
        return nullptr;
    }

private:
    std::map<TaskId, Value>::const_iterator at_;
    std::map<TaskId, Value>::const_iterator end_;
};

inline bool has_active(const Tasks& tasks, const TaskId& task) {
    const auto found = tasks.find(task);
    return found != tasks.end() && found->second == TaskRole::active;
}

template <class Ids>
Tasks read_tasks(const std::vector<Ids>& active,
                 const std::vector<Ids>& standby,
                 const std::vector<Ids>& warmup) {
    Tasks tasks;
    const auto add = [&tasks](const std::vector<Ids>& list, TaskRole role) {
        for (const Ids& ids : list) {
            for (const int32_t index : ids.partitions)
                tasks.emplace_hint(tasks.end(), TaskId{ids.subtopology_id, index}, role);
        }
    };
    add(active, TaskRole::active);
    add(standby, TaskRole::standby);
    add(warmup, TaskRole::warmup);
    return tasks;
}

template <class Ids>
void write_tasks(const Tasks& tasks,
                 std::vector<Ids>& active,
                 std::vector<Ids>& standby,
                 std::vector<Ids>& warmup) {
    for (const auto& [task, role] : tasks) {
        std::vector<Ids>& passive = role == TaskRole::standby ? standby : warmup;
        std::vector<Ids>& list = role == TaskRole::active ? active : passive;
        if (list.empty() || list.back().subtopology_id != task.subtopology) {
            list.emplace_back().subtopology_id = task.subtopology;
        }
        list.back().partitions.push_back(task.partition);
    }
}

}  // namespace ottla::coordinator
