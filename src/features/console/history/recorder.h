// SPDX-License-Identifier: Apache-2.0
// Recorder: the last 24 hours of this broker: its own series, those of its busiest topics and of the groups that it
// coordinates, and the cluster's events. It keeps them in memory, and a copy in a file for the next start.
// Belongs to shard 0; stop it before it is destroyed.
//
// Bound: under 10 MB, whatever the number of topics and groups (docs/CONSOLE.md).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/background.h"
#include "contracts/lag_report.h"
#include "contracts/node_view.h"
#include "features/console/history/event_log.h"
#include "features/console/history/fault_watcher.h"
#include "features/console/history/history_store.h"
#include "features/console/history/node_sampler.h"
#include "features/console/history/time_series.h"
#include "features/console/traffic_history.h"

namespace ottla::console::history {

class Recorder {
public:
    /// The series of TrafficHistory::live_brokers. With it the page finds the steps in which a sum lacks a broker.
    static constexpr const char* kLiveBrokers = "brokers";

    Recorder(server::Frontend& frontend,
             const TrafficHistory& traffic,
             broker::LagReporter& lags,
             const broker::NodeView& node_view)
        : frontend_(frontend),
          traffic_(traffic),
          lags_(lags),
          node_view_(node_view),
          store_(frontend.services()),
          background_(frontend.runtime()),
          metadata_changed_(frontend.runtime()),
          faults_(frontend.services(), node_view, events_) {}

    void start();
    /// Saves the history a last time.
    Task<> stop();
    void on_metadata() { metadata_changed_.notify_all(); }
    void add_author(broker::AuthoredChange change);

    /// When the history began, which may be before this process.
    [[nodiscard]] WallTime started_at() const { return started_at_; }
    /// No entry is ever removed.
    [[nodiscard]] const std::map<std::string, TimeSeries>& node() const { return node_; }
    /// The bytes per second that are produced, and those that are consumed.
    [[nodiscard]] const TopSeries& topics() const { return topics_; }
    /// The lag in records.
    [[nodiscard]] const TopSeries& groups() const { return groups_; }
    /// The topics that a group's lag has included since this process began. Nothing if they are unknown or too many.
    [[nodiscard]] std::optional<std::vector<std::string>> topics_of(const std::string& group) const;
    [[nodiscard]] const EventLog& events() const { return events_; }

private:
    /// Waits for the middle of the next step. It fails once the recorder is stopped.
    Task<Result<WallTime>> next_step();
    Task<> restore_and_record();
    Task<Status> record_node();
    Task<Status> record_traffic();
    Task<Status> record_groups();
    Task<> note_topics_of_groups(const broker::GroupLags& lags, const TopSeries::Sample& sample);
    Task<> record_events();
    Task<Status> keep_saved();
    /// Returns the size of the file.
    Task<size_t> save();

    server::Frontend& frontend_;
    const TrafficHistory& traffic_;
    broker::LagReporter& lags_;
    const broker::NodeView& node_view_;
    HistoryStore store_;
    Background background_;
    Event metadata_changed_;
    /// Until then the file has more than the memory, and must not be replaced.
    bool is_restored_ = false;
    WallTime started_at_{0};
    std::map<std::string, TimeSeries> node_;
    TopSeries topics_{kMaxTopics, Summary::mean, 0};
    TopSeries groups_{kMaxGroups, Summary::peak, kNoValue};
    /// By group, the names between spaces.
    std::map<std::string, std::string> group_topics_;
    EventLog events_;
    FaultWatcher faults_;
};

}  // namespace ottla::console::history
