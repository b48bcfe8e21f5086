// SPDX-License-Identifier: Apache-2.0
// Health: whether clients and the rest of the cluster can rely on this node, and if not, why. In a rolling restart
// the next node may go once this one is ready: it serves, it is in touch with the active controller, and every
// replica that others count on is in sync. pure
#pragma once

#include <string>
#include <vector>

#include "features/observability/cluster_view.h"

namespace ottla::admin {

enum class Phase : uint8_t { starting, serving, stopping };

struct Health {
    Phase phase = Phase::starting;
    BrokerId active_controller = kNoBroker;
    bool is_broker =
        true;  ///< process.roles: a controller alone has no replicas and cannot be fenced
    bool is_fenced = true;
    ClusterView cluster{};
    /// Their OAUTHBEARER logins wait for the issuer's keys.
    std::vector<std::string> listeners_without_keys{};
    /// Addresses at which other nodes cannot reach this one, a sentence each.
    std::vector<std::string> address_problems{};

    /// A sentence for each reason; empty: it is ready.
    [[nodiscard]] std::vector<std::string> why_not_ready() const;
};

}  // namespace ottla::admin
