// SPDX-License-Identifier: Apache-2.0
#include "features/observability/admin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <set>

#include "base/version.h"
#include "config/node_facts.h"
#include "features/observability/client_series.h"
#include "features/observability/coordinator_metrics.h"
#include "features/observability/group_metrics.h"
#include "features/observability/server_metrics.h"
#include "features/observability/topic_metrics.h"
#include "health/backup.h"
#include "health/clocks.h"
#include "health/new_address.h"
#include "ottla/workers.h"
#include "remote/backup/coverage.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/metadata_events.h"
#include "server/topic_stats.h"
#include "shard/metadata_view.h"
#include "shard/shard_router.h"

namespace ottla::admin {

namespace {

constexpr std::string_view kOfflinePartitions = "ottla_cluster_offline_partitions";
constexpr std::string_view kOfflinePartitionsHelp =
    "Partitions without a working leader; NaN without a controller.";

Task<Status> answer_at_all(ShardMonitor& there) {
    (void)there;
    co_return Status();
}

/// Those that the broker would copy to the backup.
health::Tally led_copied_partitions(const metadata::MetadataImage& image,
                                    const Settings& settings,
                                    BrokerId self) {
    health::Tally led;
    for (const auto& [name, topic] : image.topics) {
        if (!remote::coverage_of(image, settings, name).is_copied()) continue;
        for (const auto& [index, partition] : topic->partitions) {
            if (partition->leader == self) led.add(name, index.value());
        }
    }
    return led;
}

/// Of those that the broker leads a partition of, since it goes by its own settings.
health::ExcludedTopics excluded_topics(const metadata::MetadataImage& image,
                                       const Settings& settings,
                                       BrokerId self) {
    health::ExcludedTopics excluded;
    for (const auto& [name, topic] : image.topics) {
        const auto is_led = [self](const auto& one) { return one.second->leader == self; };
        if (std::ranges::none_of(topic->partitions, is_led)) continue;
        const remote::Coverage coverage = remote::coverage_of(image, settings, name);
        const bool is_tiered = coverage.topic == remote::Coverage::Topic::tiered;
        if (!coverage.excluded_by.empty())
            excluded[coverage.excluded_by].add(is_tiered ? "the end of " + name : name);
    }
    return excluded;
}

Task<Status> add_positions(ShardMonitor& there, std::vector<broker::GroupPosition>& positions) {
    std::vector<broker::GroupRebalances> rebalances;
    co_await there.groups().report(positions, rebalances);
    co_return Status();
}

void add_shards(const std::vector<ShardView>& views, Exposition& out) {
    for (const ShardView& view : views) {
        const auto gauge = [&out](std::string_view name, std::string_view help, int64_t value) {
            out.gauge(name, help, static_cast<double>(value));
        };
        gauge("ottla_leaders", "Partitions that this node leads.", view.leaders);
        // These are added to the partitions that have no leader in the metadata.
        gauge(kOfflinePartitions, kOfflinePartitionsHelp, view.offline_leaders);
        gauge("ottla_followers", "Partitions that this node follows.", view.followers);
        gauge("ottla_under_min_isr_partitions",
              "Partitions that this node leads whose ISR is below min.insync.replicas.",
              view.under_min_isr);
        gauge("ottla_at_min_isr_partitions",
              "Partitions that this node leads whose ISR is exactly min.insync.replicas.",
              view.at_min_isr);
        for (const auto& [log_dir, bytes] : view.bytes) {
            out.gauge("ottla_log_directory_used_bytes",
                      "Size of the partitions in a log directory, in bytes.",
                      static_cast<double>(bytes), label("directory", log_dir));
        }
    }
}

/// Shards have different partitions: the worst of all counts.
void add_replica_lag(const std::vector<ShardView>& views, Exposition& out) {
    std::map<BrokerId, int64_t> worst;
    for (const ShardView& view : views) {
        for (const auto& [follower, lag] : view.lag)
            worst[follower] = std::max(worst[follower], lag);
    }
    for (const auto& [follower, lag] : worst) {
        out.gauge("ottla_replica_lag_records",
                  "Largest follower lag, in records, among the partitions that this node leads.",
                  static_cast<double>(lag), label("follower", std::to_string(follower.value())));
    }
}

Task<> write_short_isrs(Runtime& runtime, const std::vector<ShardView>& views, SeriesWriter& out) {
    out.begin("ottla_short_isr", "1 for a partition that this node leads whose ISR is in a state.");
    std::map<std::string_view, size_t> named;
    server::Slices slices;
    for (const ShardView& view : views) {
        for (const auto& [state, name] : view.short_isrs) {
            if (++named[state] > kMaxNamedIsrs) continue;
            out.line(fmt::format(R"({},partition="{}",state="{}")", label("topic", name.topic),
                                 name.partition.value(), state),
                     uint64_t{1});
            if (slices.is_over()) co_await runtime.yield();
        }
    }
}

void add_roles(const broker::NodeFacts& config, const health::NodeState& node, Exposition& out) {
    if (config.is_broker) {
        // Kafka's numbers for RECOVERY, RUNNING and PENDING_CONTROLLED_SHUTDOWN.
        int state = 3;
        if (node.phase == health::Phase::starting) state = 2;
        if (node.phase == health::Phase::stopping) state = 6;
        out.gauge("ottla_broker_state", "2 while the broker starts, 3 as it runs, 6 as it stops.",
                  state);
    }
    if (config.is_controller)
        out.gauge("ottla_controller_role", "1 on a node that has the role controller.", 1);
    out.gauge("ottla_quorum_leader", "The active controller that this node knows; -1 if none.",
              node.active_controller.value());
}

void add_rebalances(const ShardView& shard, Exposition& out) {
    for (const broker::GroupRebalances& one : shard.rebalances) {
        out.counter("ottla_group_rebalances_total", "Rebalances of a group, by cause.",
                    static_cast<double>(one.count),
                    label("group", one.group) + "," + label("cause", one.cause));
    }
}

Task<> write_group_lag(Runtime& runtime, const Lags& lags, SeriesWriter& out) {
    server::Slices slices;
    std::vector<std::string> labels;
    labels.reserve(lags.size());
    out.begin("ottla_group_lag_records", "Consumer lag of a group on a topic, in records.");
    for (const auto& [whose, lag] : lags) {
        if (slices.is_over()) co_await runtime.yield();
        labels.push_back(label("group", whose.first) + "," + label("topic", whose.second));
        if (lag.is_measured) out.line(labels.back(), static_cast<uint64_t>(lag.records));
    }
    out.begin("ottla_group_lag_unknown_partitions",
              "Partitions that a group's lag leaves out, because no replica responds.");
    size_t next = 0;
    for (const auto& [whose, lag] : lags) {
        if (lag.unknown_partitions > 0) out.line(labels[next], lag.unknown_partitions);
        ++next;
        if (slices.is_over()) co_await runtime.yield();
    }
    out.begin("ottla_group_lag_seconds",
              "Age of the oldest record that a group has not consumed, in seconds.");
    next = 0;
    for (const auto& [whose, lag] : lags) {
        if (slices.is_over()) co_await runtime.yield();
        const std::string& named = labels[next++];
        if (lag.is_measured && !lag.has_undated && lag.unknown_partitions == 0)
            out.line(named, fmt::to_string(seconds(lag.age)));
    }
    out.begin(
        "ottla_group_lag_min_seconds",
        "Lower bound of a group's lag in seconds, while its coordinator cannot be sure of it.");
    next = 0;
    for (const auto& [whose, lag] : lags) {
        if (slices.is_over()) co_await runtime.yield();
        const std::string named = std::move(labels[next++]);
        if (lag.has_unobserved || lag.unknown_partitions > 0)
            out.line(named, fmt::to_string(seconds(lag.age)));
    }
}

}  // namespace

Admin::Admin(const broker::Services& services,
             ShardMonitor& monitor,
             QueueMonitor& queues,
             const broker::MirrorReporter& mirrors,
             const broker::NodeView& node)
    : Feature(services),
      runtime_(services.ports.runtime),
      node_(services.node),
      metadata_(services.metadata),
      monitor_(monitor),
      queues_(queues),
      health_(services, monitor, mirrors, node),
      group_lag_(services, monitor) {}

void Admin::add_routes(http::Router& router) {
    started_ = runtime_.wall_time();
    router.add<&Admin::live>(*this, "GET", "/health/live");
    router.add<&Admin::ready>(*this, "GET", "/health/ready");
    router.add<&Admin::metrics>(*this, "GET", "/metrics");
}

Task<> Admin::close_routes() {
    co_await group_lag_.close();
    co_await health_.close();
}

/// A shard that is stuck never answers, and so does this page: the probe gives up.
Task<http::Response> Admin::live(http::Request /*request*/) {
    for (uint32_t index = 0; index < router().count_with_control(); ++index) {
        auto asking = monitor_.on(ShardIndex{index}, answer_at_all);
        (void)co_await std::move(asking);
    }
    co_return http::make_response(200, "live\n");
}

Task<http::Response> Admin::ready(http::Request request) {
    const std::string purpose = request.parameter("for").value_or("restart");
    if (purpose != "restart" && purpose != "service" && purpose != "container")
        co_return http::make_response(400, "`for` must be restart, service or container\n");
    const health::NodeState node = co_await health_.readiness();
    std::vector<std::string> reasons = node.why_not_ready();
    if (purpose == "container") std::erase(reasons, health::kNewAddressProblem);
    if (purpose == "service") {
        const bool takes_clients = co_await health_.takes_new_clients(node);
        if (takes_clients) reasons.clear();
    }
    if (reasons.empty()) co_return http::make_response(200, "ready\n");
    co_return http::make_response(503, fmt::format("{}\n", fmt::join(reasons, "\n")));
}

Task<std::vector<health::Condition>> Admin::conditions() {
    const auto work = [](Admin& first) { return first.health_.node_state(); };
    const health::NodeState node = co_await on(ShardIndex{0}, work);
    std::vector<health::Condition> found = node.conditions();
    const auto ask_mirrors = [](Admin& first) { return first.health_.mirror_conditions(); };
    const std::vector<health::Condition> of_mirrors = co_await on(ShardIndex{0}, ask_mirrors);
    found.insert(found.end(), of_mirrors.begin(), of_mirrors.end());
    health::add_clock_conditions(monitor_.instance_on(router().control()).metrics(), found);
    if (!node_.object_stores.empty()) {
        auto find = [image = metadata_.image_pointer(), settings = metadata_.settings(),
                     self = node_.id] { return excluded_topics(*image, settings, self); };
        const health::ExcludedTopics excluded = co_await run_on_worker(runtime_, find);
        const Metrics& metrics = monitor_.instance_on(ShardIndex{0}).metrics();
        std::ranges::move(
            health::backup_conditions(metrics, remote::is_rehearsal(metadata_.image()), excluded),
            std::back_inserter(found));
    } else if (metadata_.image().topic(remote::kMetadataTopic)) {
        auto find = [image = metadata_.image_pointer(), settings = metadata_.settings(),
                     self = node_.id] { return led_copied_partitions(*image, settings, self); };
        const health::Tally partitions = co_await run_on_worker(runtime_, find);
        if (partitions.count > 0) found.push_back(health::missing_store(partitions));
    }
    co_return found;
}

Task<health::Assessment> Admin::assess_cluster(std::optional<controller::Asker> user) {
    const health::ClusterState state = co_await health_.survey_cluster(std::move(user));
    co_return health::assess(state);
}

Task<broker::GroupLags> Admin::group_lags() {
    std::vector<broker::GroupPosition> positions = co_await share_positions(monitor_);
    broker::QueueBacklogs queues = co_await queues_.measure(positions);
    auto add = [&positions](ShardMonitor& there) { return add_positions(there, positions); };
    for (uint32_t index = 0; index < router().count(); ++index)
        (void)co_await monitor_.on(ShardIndex{index}, add);
    broker::GroupLags result{{}, positions.size()};
    const Lags lags = co_await group_lag_.measure(std::move(positions), std::move(queues),
                                                  GroupLag::Unit::records);
    std::set<std::string> unknown;
    server::Slices slices;
    for (const auto& [whose, lag] : lags) {
        if (slices.is_over()) co_await runtime_.yield();
        result.totals[whose.first] += lag.records;
        result.topics[whose.first].insert(whose.second);
        if (lag.unknown_partitions > 0) unknown.insert(whose.first);
    }
    for (const std::string& group : unknown) result.totals.erase(group);
    co_return result;
}

Task<broker::QueueBacklogs> Admin::queue_backlogs(std::set<std::string> groups) {
    std::vector<broker::GroupPosition> positions = co_await share_positions(monitor_);
    std::erase_if(positions, [&groups](const auto& one) { return !groups.contains(one.group); });
    co_return co_await queues_.measure(positions);
}

Task<std::vector<ShardView>> Admin::view_shards() {
    std::vector<Task<ShardView>> asking;
    for (uint32_t index = 0; index < router().count(); ++index) {
        asking.push_back(
            monitor_.on(ShardIndex{index}, [](ShardMonitor& there) { return there.view(); }));
    }
    auto all = when_all(runtime_, std::move(asking));
    co_return co_await std::move(all);
}

void Admin::add_cluster(BrokerId active, const ClusterView& view, Exposition& out) const {
    const health::PartitionCounts& cluster = view.partitions;
    const auto gauge = [&out](std::string_view name, std::string_view help, int64_t value) {
        out.gauge(name, help, static_cast<double>(value));
    };
    // Without a controller, failures do not reach the metadata.
    const auto current = [&](std::string_view name, std::string_view help, int64_t value) {
        out.gauge(name, help, active == kNoBroker ? std::nan("") : static_cast<double>(value));
    };
    const metadata::MetadataImage& image = metadata_.image();
    gauge("ottla_cluster_brokers", "Registered brokers.",
          static_cast<int64_t>(image.brokers.size()));
    current("ottla_cluster_live_brokers", "Brokers that are not fenced; NaN without a controller.",
            static_cast<int64_t>(image.live_brokers().size()));
    gauge("ottla_cluster_topics", "Topics in the cluster.",
          static_cast<int64_t>(image.topics.size()));
    gauge("ottla_cluster_partitions", "Partitions in the cluster.", cluster.total);
    current(kOfflinePartitions, kOfflinePartitionsHelp, cluster.offline.count);
    current("ottla_cluster_under_replicated_partitions",
            "Under-replicated partitions in the cluster; NaN without a controller.",
            cluster.under_replicated.count);
    current("ottla_cluster_under_min_isr_partitions",
            "Partitions whose ISR is below min.insync.replicas; NaN without a controller.",
            cluster.under_min_isr.count);
    current("ottla_cluster_non_preferred_leaders",
            "Partitions that their preferred leader does not lead; NaN without a controller.",
            view.non_preferred_leaders);
    gauge("ottla_under_replicated_partitions", "Under-replicated partitions that this node leads.",
          view.led_under_replicated);
    gauge("ottla_cluster_reassigning_partitions", "Partitions with a reassignment in progress.",
          cluster.reassigning);
    gauge("ottla_replicas_not_in_sync", "Replicas on this node that are not in the ISR.",
          view.behind.count);
    gauge("ottla_active_controller", "1 on the node that leads the metadata quorum.",
          active == node_.id ? 1 : 0);
    gauge("ottla_controller_known", "1 while this node knows an active controller.",
          active == kNoBroker ? 0 : 1);
    gauge("ottla_metadata_end_offset", "Offset up to which this node has applied the metadata log.",
          image.end.value());
    gauge("ottla_quorum_epoch", "Epoch of the last metadata record that was applied.",
          image.epoch.value());
}

Task<std::vector<ShardView>> Admin::add_node(const health::NodeState& node, Exposition& out) {
    for (uint32_t index = 0; index < router().count_with_control(); ++index) {
        out.add(monitor_.instance_on(ShardIndex{index}).metrics());
    }
    out.gauge("ottla_build_info", "Always 1; the label is the version of this node.", 1,
              label("version", version()));
    out.gauge("ottla_ready", "1 while /health/ready reports that the node is ready.",
              node.why_not_ready().empty() ? 1 : 0);
    add_roles(node_, node, out);
    const ClusterView counts = co_await health_.count_partitions({});
    add_cluster(node.active_controller, counts, out);
    const health::ClusterState cluster = co_await health_.local_view(node);
    for (const health::Check& check : health::assess(cluster).checks) {
        out.gauge("ottla_cluster_health",
                  "A check of `ottla cluster health`: 0 good, 1 weak, 2 broken, NaN unknown here.",
                  check.verdict == health::Verdict::unknown ? std::nan("")
                                                            : std::to_underlying(check.verdict),
                  label("check", check.what));
    }
    auto looking = view_shards();
    std::vector<ShardView> shards = co_await std::move(looking);
    add_shards(shards, out);
    add_replica_lag(shards, out);
    for (const health::Disk& disk : node.disks) {
        const std::string labels = label("directory", disk.directory);
        out.gauge("ottla_log_directory_offline", "1 for a log directory that failed.",
                  disk.is_offline ? 1 : 0, labels);
        out.gauge("ottla_log_directory_full", "1 for a log directory that is too full for writes.",
                  health::is_full(disk) ? 1 : 0, labels);
        if (disk.total_bytes == 0) continue;
        out.gauge("ottla_log_directory_free_bytes",
                  "Free space on the disk of a log directory, in bytes.",
                  static_cast<double>(disk.free_bytes), labels);
        out.gauge("ottla_log_directory_size_bytes",
                  "Size of the disk of a log directory, in bytes.",
                  static_cast<double>(disk.total_bytes), labels);
    }
    for (const health::DiskSpeed& disk : node.disk_speeds) {
        out.gauge("ottla_log_directory_slow",
                  "1 while the disk of a directory counts as slow for its load.",
                  disk.slow_commit_ms > 0 ? 1 : 0, label("directory", disk.directory));
    }
    co_await add_server_metrics(monitor_.frontend(), started_, out);
    co_return shards;
}

Task<broker::HealthReport> Admin::report() {
    Exposition out;
    health::NodeState node = co_await health_.node_state();
    (void)co_await add_node(node, out);
    co_return broker::HealthReport{std::move(node), out.text()};
}

Task<http::Response> Admin::metrics(http::Request request) {
    Exposition out;
    const health::NodeState node = co_await health_.node_state();
    std::vector<ShardView> shards = co_await add_node(node, out);
    SeriesWriter series;
    if (request.parameter("topics") != "false") {
        co_await write_topic_metrics(monitor_.frontend(), series, out);
        co_await write_short_isrs(runtime_, shards, series);
    }
    if (node_.is_broker) co_await add_coordinator_metrics(monitor_, node, out);
    co_await write_client_series(runtime_, monitor_.client_metrics(), series);
    std::vector<broker::GroupPosition> positions = co_await write_group_metrics(monitor_, series);
    broker::QueueBacklogs queues = co_await queues_.measure(positions);
    for (ShardView& shard : shards) {
        add_rebalances(shard, out);
        positions.insert(positions.end(), std::make_move_iterator(shard.positions.begin()),
                         std::make_move_iterator(shard.positions.end()));
    }
    auto measuring =
        group_lag_.measure(std::move(positions), std::move(queues), GroupLag::Unit::seconds);
    const Lags lags = co_await std::move(measuring);
    co_await write_group_lag(runtime_, lags, series);
    http::Response response =
        http::make_response(200, out.text(), "text/plain; version=0.0.4; charset=utf-8");
    response.body.append(series.finish());
    co_return response;
}

}  // namespace ottla::admin
