// SPDX-License-Identifier: Apache-2.0
// ControllerLink: what a shard wants of the rest of its node when it needs the active controller. Called on
// the control shard only. Errors are Kafka's own, not_controller when there is none.
#pragma once

#include <string>
#include <vector>

#include "controller/ask.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/transport.h"
#include "shard/placement.h"

namespace ottla::broker {

/// Where a replica of this broker lies, or is about to.
struct AssignedLog {
    PartitionKey key;
    std::string log_dir;
};

/// What this node sees itself, also without a controller.
struct NodeReport {
    struct Voter {
        BrokerId id = kNoBroker;
        Endpoint address;
        /// Zero in a static quorum.
        Uuid directory;
    };
    /// The one that this node leads or follows: not one that fell silent.
    BrokerId active_controller = kNoBroker;
    LeaderEpoch quorum_epoch = kNoLeaderEpoch;
    Offset metadata_end{0};
    std::vector<Voter> voters;
    /// Addresses at which other nodes cannot reach this one, a sentence each.
    std::vector<std::string> problems;
};

class ControllerLink {
public:
    virtual ~ControllerLink() = default;
    /// The bytes of the controller's answer, wherever it runs, once this node shows what the answer says.
    virtual Task<Result<Buffer>> ask(controller::ControllerAsk ask) = 0;
    [[nodiscard]] virtual NodeReport report() const = 0;
    /// Of this incarnation; -1 until it is registered.
    [[nodiscard]] virtual BrokerEpoch broker_epoch() const = 0;
    /// Until then this node may assume that no other broker has taken over a partition that it leads.
    [[nodiscard]] virtual Instant metadata_valid_until() = 0;
    /// Returns when the metadata says so. One that is not there any more is passed over.
    virtual Task<Status> assign_directories(std::vector<AssignedLog> logs) = 0;
    /// A log of this node is in that directory now.
    virtual void log_moved(const AssignedLog& log) = 0;
    /// A follower outside the ISR gets a new, empty log, unless the leader epoch changes first.
    /// `keeps_old`: the old log is set aside, not deleted.
    virtual void recreate_log(const PartitionKey& key, LeaderEpoch epoch, bool keeps_old) = 0;
};

}  // namespace ottla::broker
