// SPDX-License-Identifier: Apache-2.0
// The restore of one node, without its command line, so that the simulator runs it too.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "app/restore/read_backup.h"
#include "config/node_facts.h"
#include "ottla/ports.h"
#include "raft/format.h"

namespace ottla::app::restore {

struct RestoreOptions {
    PointChoice point;
    std::set<int32_t> brokers;
    bool is_dry_run = false;
    bool is_forced = false;
    bool ignores_formatted = false;
    raft::Beginning beginning = raft::Beginning::alone;
};

/// Nothing if the node has data, and `ignores_formatted`.
Task<Result<std::optional<RestorePlan>>> restore_node(Ports ports,
                                                      RestoreContext& context,
                                                      const broker::NodeFacts& node,
                                                      RestoreOptions options);

}  // namespace ottla::app::restore
