// SPDX-License-Identifier: Apache-2.0
// EventLog: the latest events of each kind, with their authors. The author of a change may become known before or after
// its event.
// pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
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

    /// The event has its time.
    void add(ClusterEvent event);
    /// Those of an earlier run, the oldest first.
    void add_earlier(std::vector<ClusterEvent> events);
    void add_author(broker::AuthoredChange change, WallTime now);
    /// All events up to this end of the metadata have been added.
    void set_complete_until(Offset end);

    /// By kind, the oldest first.
    [[nodiscard]] const std::map<std::string, std::deque<ClusterEvent>>& by_kind() const {
        return events_;
    }
    /// Increases with every change.
    [[nodiscard]] uint64_t revision() const { return revision_; }

private:
    std::map<std::string, std::deque<ClusterEvent>> events_;
    /// Their events may still come.
    std::deque<broker::AuthoredChange> pending_;
    Offset complete_until_{0};
    uint64_t revision_ = 0;
};

}  // namespace ottla::console::history
