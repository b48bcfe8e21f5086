// SPDX-License-Identifier: Apache-2.0
// EventLog: the latest events of each kind, with their authors. The author of a change may become known before or after
// its event.
//
// It also knows which faults last, such as a full disk, so that each has one event for its start and one for its end,
// even if the broker restarts between them.
// pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "contracts/change_authors.h"
#include "features/console/history/cluster_events.h"

namespace ottla::console::history {

class EventLog {
public:
    /// Of each kind, so that many elections push no restart out.
    static constexpr size_t kMaxEvents = 500;
    /// Of each text of an event.
    static constexpr size_t kMaxTextBytes = 400;
    /// A further fault gets no events.
    static constexpr size_t kMaxFaults = 200;

    /// The event has its time.
    void add(ClusterEvent event);
    /// What an earlier run has left, the oldest event first. It comes before any `set_fault`.
    void add_earlier(std::vector<ClusterEvent> events, std::set<std::string> faults);
    /// Adds the event only if the fault begins or ends with it.
    void set_fault(std::string name, bool exists, ClusterEvent event);
    /// For a fault whose end another event reports.
    void forget_fault(const std::string& name) { faults_.erase(name); }
    void add_author(broker::AuthoredChange change, WallTime now);
    /// All events up to this end of the metadata have been added.
    void set_complete_until(Offset end);

    /// By kind, the oldest first.
    [[nodiscard]] const std::map<std::string, std::deque<ClusterEvent>>& by_kind() const {
        return events_;
    }
    [[nodiscard]] const std::set<std::string>& faults() const { return faults_; }
    /// Increases with every change.
    [[nodiscard]] uint64_t revision() const { return revision_; }

private:
    std::map<std::string, std::deque<ClusterEvent>> events_;
    std::set<std::string> faults_;
    /// Their events may still come.
    std::deque<broker::AuthoredChange> pending_;
    size_t pending_subjects_ = 0;
    Offset complete_until_{0};
    uint64_t revision_ = 0;
};

}  // namespace ottla::console::history
