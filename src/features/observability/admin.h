// SPDX-License-Identifier: Apache-2.0
// Admin: what a node shows to those who look after it, over HTTP on `admin.listener`.
//
//   /health/live    the process answers, on every shard; else it is to be restarted
//   /health/ready   clients are served, and all replicas of this node are in sync: a script that waits for it may
//                   restart the next node. Otherwise 503, and why
//   /metrics        for Prometheus (docs/OPERATIONS.md says what to watch)
//
// It answers from the first moment of a start until a stop closes the logs. Requests of clients count in the Metrics of
// their shards as they go; everything else is looked at when somebody asks, each shard by itself. Belongs to shard 0.
// Close it before it dies (simulation excepted).
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "contracts/health_report.h"
#include "features/observability/exposition.h"
#include "features/observability/group_lag.h"
#include "features/observability/health.h"
#include "http/router.h"
#include "shard/services.h"

namespace ottla::admin {

/// What only the node as a whole knows.
class NodeView {
public:
    [[nodiscard]] virtual Phase phase() const = 0;
    /// With the phase, the active controller, and the problems of listeners and addresses.
    virtual Task<Health> health() const = 0;

protected:
    ~NodeView() = default;
};

class Admin final : public broker::HealthReporter {
public:
    /// Before the shards run. `services` and `monitor` are those of shard 0.
    Admin(const broker::Services& services, ShardMonitor& monitor, const NodeView& node);

    void add_routes(http::Router& router);
    /// Before the HTTP server is closed: a scrape may be waiting for other brokers.
    Task<> close() { return group_lag_.close(); }

    [[nodiscard]] bool is_serving() const override { return node_view_.phase() == Phase::serving; }
    Task<broker::HealthReport> report() override;

private:
    struct Disk {
        std::string log_dir;
        bool is_offline = false;
        std::optional<DiskSpace> space;
    };

    Task<http::Response> live(http::Request request);
    Task<http::Response> ready(http::Request request);
    Task<http::Response> metrics(http::Request request);
    /// Adds the metrics that do not grow with the number of topics and groups.
    Task<std::vector<ShardView>> add_node(Exposition& out);
    Task<ClusterView> view_cluster();
    Task<Health> view_health();
    Task<std::vector<ShardView>> view_shards();
    Task<std::vector<Disk>> view_disks();
    void add_cluster(const Health& health, Exposition& out) const;

    Runtime& runtime_;
    FileSystem& files_;
    const broker::NodeFacts& node_;
    broker::ShardRouter& router_;
    const broker::MetadataView& metadata_;
    storage::LogStore& store_;
    ShardMonitor& monitor_;
    const NodeView& node_view_;
    const WallTime started_;
    GroupLag group_lag_;
    /// The topics that `cluster_` was counted from.
    decltype(metadata::MetadataImage::topics) counted_;
    ClusterView cluster_;
};

}  // namespace ottla::admin
