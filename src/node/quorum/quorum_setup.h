// SPDX-License-Identifier: Apache-2.0
// What a configuration says about the metadata quorum and this node's place in it:
//
//   controller.quorum.voters             the voters of a static quorum, one list for all nodes
//   controller.quorum.bootstrap.servers  controllers that know the voters of a dynamic one
//   process.roles                        whether this node may vote, and whether it serves clients
//
// A node founds a cluster alone if neither names another controller, with others if it is one of several voters;
// everybody else joins. Errors: invalid_config, in one sentence for the person who wrote it.
#pragma once

#include <vector>

#include "config/node_facts.h"
#include "controller/driver.h"
#include "ottla/transport.h"
#include "raft/format.h"
#include "raft/quorum_timeouts.h"

namespace ottla::node {

struct QuorumSetup {
    raft::Beginning beginning = raft::Beginning::alone;
    /// As configured, with this node if it is one; empty unless there is a list.
    raft::VoterSet static_voters;
    /// Controllers of other nodes, in the order of the configuration.
    std::vector<Endpoint> others;
};

Result<QuorumSetup> read_quorum_setup(const broker::NodeFacts& facts);
raft::QuorumTimeouts quorum_timeouts(const Settings& settings);
/// What the settings say about the metadata log; the rest is known once the log directories are open.
controller::ControllerOptions quorum_options(const broker::NodeFacts& facts,
                                             const QuorumSetup& setup);

/// is_broker and is_controller of process.roles.
Status read_roles(broker::NodeFacts& facts);

}  // namespace ottla::node
