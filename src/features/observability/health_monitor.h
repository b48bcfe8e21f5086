// SPDX-License-Identifier: Apache-2.0
// HealthMonitor: gathers what src/health judges, on a node. It has no rules of its own. Only
// `survey_cluster` waits for other nodes, so a probe or a scrape never does.
// Belongs to shard 0; close it before it is destroyed.
#pragma once

#include <optional>
#include <set>

#include "client/connections.h"
#include "contracts/mirror_report.h"
#include "contracts/node_view.h"
#include "controller/ask.h"
#include "features/observability/cluster_view.h"
#include "features/observability/shard_view.h"
#include "health/cluster.h"
#include "ottla/sync.h"

namespace ottla::admin {

class HealthMonitor {
public:
    HealthMonitor(const broker::Services& services,
                  ShardMonitor& shards,
                  const broker::MirrorReporter& mirrors,
                  const broker::NodeView& node);

    /// Only what readiness depends on.
    Task<health::NodeState> readiness();
    /// Whether a load balancer that knows only "ready" should send new clients here (docs/adr/0331). That is so for a node that
    /// is ready, but also for one that serves without a controller, and for one broker when none is ready.
    Task<bool> takes_new_clients(health::NodeState node);
    Task<health::NodeState> node_state();
    Task<std::vector<health::Condition>> mirror_conditions();
    Task<ClusterView> count_partitions(std::set<int32_t> unreachable);
    /// The cluster by this node's metadata. Only the active controller knows the state of the voters.
    Task<health::ClusterState> local_view(health::NodeState node);
    /// The same with the view of every broker, and with the voters if there is a user to ask for them.
    Task<health::ClusterState> survey_cluster(std::optional<controller::Asker> user);
    Task<> close();

private:
    Task<std::vector<health::Disk>> disks();
    Task<Result<health::Quorum>> request_quorum(controller::Asker user);
    Task<Result<protocol::DescribeClusterResponse>> request_view(Endpoint address);
    Task<health::SurveyedBroker> survey_broker(health::SurveyedBroker broker);

    const broker::Services& services_;
    ShardMonitor& shards_;
    const broker::MirrorReporter& mirrors_;
    const broker::NodeView& node_;
    client::Connections peers_;
    /// What `counts_` was counted from.
    decltype(metadata::MetadataImage::topics) counted_topics_;
    decltype(metadata::MetadataImage::configs) counted_configs_;
    ClusterView counts_;
    /// The last result of `takes_new_clients`, and when it last saw a controller.
    bool takes_new_clients_ = false;
    Instant controller_seen_ = kNever;
    Gate freeing_;
};

}  // namespace ottla::admin
