// SPDX-License-Identifier: Apache-2.0
// Survey: what each broker says when it is asked directly, at the address that it advertises. Without an active
// controller the metadata goes stale, and this is all that can be known (docs/adr/0109).
// pure
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ottla/result.h"
#include "protocol/describe_cluster.h"

namespace ottla::health {

protocol::DescribeClusterRequest view_request();

struct SurveyedBroker {
    int32_t id = -1;
    /// host:port
    std::string address;
    bool is_fenced = false;
    /// Its response. Only Ottla's has the node's own view.
    std::optional<protocol::DescribeClusterResponse> view;
    /// Why there is none. Empty if it was not asked: it advertises a loopback address on another machine.
    std::string failure;

    /// Sets `view`, or `failure` if the request failed or another broker responded.
    void set_response(Result<protocol::DescribeClusterResponse> response,
                      std::string_view cluster_id);
    [[nodiscard]] bool is_unreachable() const { return !failure.empty(); }
};

struct Survey {
    /// The response of the node that knows most.
    protocol::DescribeClusterResponse cluster;
    /// Its id; nothing for the bootstrap server.
    std::optional<int32_t> source;
    /// By id.
    std::vector<SurveyedBroker> brokers;

    /// Every node that responded says that it has no active controller.
    [[nodiscard]] bool has_lost_quorum() const { return has_no_controller(cluster); }
    /// Null: no such broker is registered.
    [[nodiscard]] const SurveyedBroker* find(int32_t id) const;
    [[nodiscard]] std::set<int32_t> unreachable() const;
    /// One for each node that responded.
    [[nodiscard]] std::vector<const protocol::DescribeClusterResponse*> views() const;
    static bool has_no_controller(const protocol::DescribeClusterResponse& view) {
        return view.ottla_node_id >= 0 && view.ottla_active_controller < 0;
    }
};

}  // namespace ottla::health
