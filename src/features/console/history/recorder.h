// SPDX-License-Identifier: Apache-2.0
// Recorder: the last 24 hours of this broker, in memory: its own series, those of its busiest topics and of the groups that
// it coordinates, and the cluster's events. Belongs to shard 0; stop it before it is destroyed.
//
// Bound: under 7 MB, whatever the number of topics and groups (docs/CONSOLE.md).
#pragma once

#include <deque>
#include <map>
#include <string_view>

#include "base/background.h"
#include "contracts/lag_report.h"
#include "contracts/node_view.h"
#include "features/console/history/cluster_events.h"
#include "features/console/history/node_sampler.h"
#include "features/console/history/time_series.h"
#include "features/console/traffic_history.h"

namespace ottla::console::history {

class Recorder {
public:
    static constexpr size_t kMaxTopics = 250;
    static constexpr size_t kMaxGroups = 500;
    /// Of each kind, so that many elections push no restart out.
    static constexpr size_t kMaxEvents = 500;

    Recorder(server::Frontend& frontend,
             const TrafficHistory& traffic,
             broker::LagReporter& lags,
             const broker::NodeView& node_view)
        : frontend_(frontend),
          traffic_(traffic),
          lags_(lags),
          node_view_(node_view),
          background_(frontend.runtime()),
          metadata_changed_(frontend.runtime()) {}

    void start();
    Task<> stop() { return background_.close(); }
    void on_metadata() { metadata_changed_.notify_all(); }

    [[nodiscard]] WallTime started_at() const { return started_at_; }
    [[nodiscard]] const std::map<std::string_view, TimeSeries>& node() const { return node_; }
    /// The bytes per second that are produced, and those that are consumed.
    [[nodiscard]] const TopSeries& topics() const { return topics_; }
    /// The lag in records.
    [[nodiscard]] const TopSeries& groups() const { return groups_; }
    /// By kind, the oldest first.
    [[nodiscard]] const std::map<std::string_view, std::deque<ClusterEvent>>& events() const {
        return events_;
    }

private:
    /// Waits for the middle of the next step. It fails once the recorder is stopped.
    Task<Result<WallTime>> next_step();
    Task<Status> record_node();
    Task<Status> record_traffic();
    Task<Status> record_groups();
    Task<> record_events();
    Task<Status> record_slow_disks();
    void add_event(ClusterEvent event, WallTime time);

    server::Frontend& frontend_;
    const TrafficHistory& traffic_;
    broker::LagReporter& lags_;
    const broker::NodeView& node_view_;
    Background background_;
    Event metadata_changed_;
    WallTime started_at_{0};
    std::map<std::string_view, TimeSeries> node_;
    TopSeries topics_{kMaxTopics, Summary::mean, 0};
    TopSeries groups_{kMaxGroups, Summary::peak, kNoValue};
    std::map<std::string_view, std::deque<ClusterEvent>> events_;
};

}  // namespace ottla::console::history
