// SPDX-License-Identifier: Apache-2.0
// FaultWatcher: the events that the metadata does not have. Those are the faults of this broker's disks, the time without
// an active controller, and the brokers that stop responding in that time, which no controller can fence.
// Belongs to shard 0; stop it before it is destroyed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/background.h"
#include "contracts/node_view.h"
#include "features/console/history/event_log.h"
#include "shard/broker_links.h"
#include "shard/services.h"

namespace ottla::console::history {

class FaultWatcher {
public:
    FaultWatcher(const broker::Services& services,
                 const broker::NodeView& node_view,
                 EventLog& events);

    /// After the events of the earlier run are restored.
    void start();
    Task<> stop();

private:
    Task<> watch_node();
    Task<> watch_space();
    Task<> watch_brokers();
    void observe_controller(BrokerId active);
    /// `time` is that of the event, if there is one.
    Task<Status> probe(BrokerId id, WallTime time);
    Task<Status> ping(BrokerId id);
    void set_disk_fault(std::string_view fault,
                        std::string_view directory,
                        bool exists,
                        std::string_view what);

    const broker::Services& services_;
    Runtime& runtime_;
    const broker::NodeView& node_view_;
    EventLog& events_;
    broker::BrokerLinks links_;
    Background background_;
    /// When this broker first found no active controller. Nothing while it has one.
    std::optional<WallTime> controller_lost_at_;
};

}  // namespace ottla::console::history
