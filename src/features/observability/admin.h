// SPDX-License-Identifier: Apache-2.0
// Admin: what a node shows to those who look after it, over HTTP on `admin.listener`.
//
//   /health/live    the process answers, on every shard; else it is to be restarted
//   /health/ready   clients are served, and all replicas of this node are in sync: a script that waits for it may
//                   restart the next node. Otherwise 503, and why
//   /metrics        for Prometheus (docs/OPERATIONS.md says what to watch)
//
// It answers from the first moment of a start until a stop closes the logs. Requests of clients count in the Metrics of
// their shards as they go; everything else is looked at when somebody asks, each shard by itself. The instance
// on shard 0 does the work.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "contracts/health_report.h"
#include "features/observability/exposition.h"
#include "features/observability/group_lag.h"
#include "features/observability/health_monitor.h"
#include "features/observability/queue_monitor.h"
#include "http/router.h"
#include "shard/services.h"

namespace ottla::admin {

class Admin final : public broker::Feature,
                    public broker::HealthReporter,
                    public broker::LagReporter {
public:
    Admin(const broker::Services& services,
          ShardMonitor& monitor,
          QueueMonitor& queues,
          const broker::MirrorReporter& mirrors,
          const broker::NodeView& node);

    void add_routes(http::Router& router) override;
    Task<> close_routes() override;

    Task<std::vector<health::Condition>> conditions() override;
    Task<broker::HealthReport> report() override;
    Task<health::Assessment> assess_cluster(std::optional<controller::Asker> user) override;
    Task<broker::GroupLags> group_lags() override;
    Task<broker::QueueBacklogs> queue_backlogs(std::set<std::string> groups) override;

private:
    Task<http::Response> live(http::Request request);
    Task<http::Response> ready(http::Request request);
    Task<http::Response> metrics(http::Request request);
    /// Adds the metrics that do not grow with the number of topics and groups.
    Task<std::vector<ShardView>> add_node(const health::NodeState& node, Exposition& out);
    Task<std::vector<ShardView>> view_shards();
    void add_cluster(BrokerId active, const ClusterView& view, Exposition& out) const;

    Runtime& runtime_;
    const broker::NodeFacts& node_;
    const broker::MetadataView& metadata_;
    ShardMonitor& monitor_;
    QueueMonitor& queues_;
    HealthMonitor health_;
    WallTime started_;
    GroupLag group_lag_;
};

}  // namespace ottla::admin
