// SPDX-License-Identifier: Apache-2.0
// QuorumWatch: notices that this node no longer hears the metadata quorum. Its tasks run on the control shard until the node
// stops. They count checks, not time, so that a pause of this process is not taken for an outage.
#pragma once

#include "node/membership/membership.h"
#include "node/quorum/quorum_member.h"
#include "shard/shard.h"

namespace ottla::node {

class QuorumWatch {
public:
    /// A node that is alone has nothing to watch, and looks again whenever `applied` is notified.
    QuorumWatch(Lifecycle& lifecycle,
                const broker::NodeFacts& config,
                const QuorumMember& quorum,
                Event& applied)
        : lifecycle_(lifecycle), config_(config), quorum_(quorum), applied_(applied) {}

    /// Logs a warning while there is no active controller.
    Task<> log_outages();
    /// Tells the shards of a broker whether the quorum is heard (replication/isolation.h).
    Task<> detect_isolation(const Membership& membership, broker::Shard& control);

private:
    Lifecycle& lifecycle_;
    const broker::NodeFacts& config_;
    const QuorumMember& quorum_;
    Event& applied_;
};

}  // namespace ottla::node
