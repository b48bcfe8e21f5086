// SPDX-License-Identifier: Apache-2.0
#include "features/observability/health_monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/printable.h"
#include "base/settings/logs.h"
#include "base/settings/topic.h"
#include "base/time_slice.h"
#include "config/node_facts.h"
#include "features/observability/protections.h"
#include "health/mirrors.h"
#include "health/new_address.h"
#include "metadata/new_addresses.h"
#include "metadata/slow_disks.h"
#include "ottla/metrics.h"
#include "ottla/workers.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"
#include "storage/directory/log_store.h"

namespace ottla::admin {

namespace {

constexpr Duration kViewTimeout = std::chrono::seconds(2);
/// An election does not change `takes_new_clients`, or a rolling update would pass a broker that still catches up.
constexpr Duration kMaxElectionTime = std::chrono::seconds(10);
constexpr size_t kMaxTopicsFreedInPlace = 256;
constexpr size_t kMaxConfigsReadInPlace = 1000;
constexpr std::string_view kCorruptionCounters[] = {
    "ottla_storage_damaged_batches_total", "ottla_storage_damaged_indexes_total",
    "ottla_storage_damaged_states_total", "ottla_storage_unreadable_files_total"};

void add_storage_faults(const Metrics& shard, health::NodeState& node) {
    for (const auto& counter : shard.counters()) {
        if (std::ranges::count(kCorruptionCounters, counter.name) > 0)
            node.corrupt_files += static_cast<int64_t>(counter.value.value());
    }
    for (const auto& gauge : shard.gauges()) {
        if (gauge.name == "ottla_log_cleaner_uncleanable_partitions")
            node.uncleanable_partitions += gauge.value.value();
        if (gauge.name == "ottla_remote_pending_upload_bytes")
            node.pending_upload_bytes += gauge.value.value();
        if (gauge.name == "ottla_retention_blocked_partitions")
            node.retention_blocked_partitions += gauge.value.value();
    }
}

Task<std::vector<std::string>> late_queues(ShardMonitor& shard) {
    std::vector<broker::ShareDelivery> deliveries;
    shard.groups().share_reporter().report(deliveries);
    std::vector<std::string> late;
    for (const broker::ShareDelivery& one : deliveries) {
        if (one.late_seconds < broker::kLateQueueSeconds) continue;
        late.push_back(fmt::format("group {} in {}-{} by {} s", in_quotes(one.group), one.topic,
                                   one.partition.value(), one.late_seconds));
    }
    co_return late;
}

}  // namespace

HealthMonitor::HealthMonitor(const broker::Services& services,
                             ShardMonitor& shards,
                             const broker::MirrorReporter& mirrors,
                             const broker::NodeView& node)
    : services_(services),
      shards_(shards),
      mirrors_(mirrors),
      node_(node),
      peers_(services.ports,
             {.client_id = "ottla-health",
              .tls = services.node.to_brokers.tls,
              .sasl = services.node.to_brokers.sasl}),
      freeing_(services.ports.runtime) {}

Task<> HealthMonitor::close() {
    co_await peers_.close();
    co_await freeing_.close();
}

Task<ClusterView> HealthMonitor::count_partitions(std::set<int32_t> unreachable) {
    const metadata::ImagePtr image = services_.metadata.image_pointer();
    if (unreachable.empty() && image->topics.is_same(counted_topics_) &&
        image->configs.is_same(counted_configs_))
        co_return counts_;
    const auto min_in_sync = [this](const TopicOverrides& overrides) {
        return static_cast<size_t>(topic_number(services_.metadata.settings(), overrides,
                                                topic_setting::kMinInsyncReplicas));
    };
    const size_t by_default = min_in_sync({});
    ClusterView view;
    TimeSlice slice(services_.ports.runtime);
    for (const auto& [name, topic] : image->topics) {
        const auto& overrides = image->config(metadata::ResourceType::topic, name);
        view.count(*topic, services_.node.id,
                   overrides.empty() ? by_default : min_in_sync(overrides), unreachable);
        if (slice.is_over()) co_await slice.yield();
    }
    if (unreachable.empty()) {
        auto replaced = std::pair(std::exchange(counted_topics_, image->topics),
                                  std::exchange(counted_configs_, image->configs));
        counts_ = view;
        // This may be their last owner.
        if (replaced.first.size() > kMaxTopicsFreedInPlace)
            destroy_on_worker(services_.ports.runtime, freeing_, std::move(replaced));
    }
    co_return view;
}

Task<health::NodeState> HealthMonitor::readiness() {
    health::NodeState node = co_await node_.state();
    node.is_broker = services_.node.is_broker;
    const metadata::Broker* const self = services_.metadata.image().broker(services_.node.id);
    node.is_fenced = self == nullptr || self->fenced || shards_.is_withdrawn();
    if (metadata::has_new_address(services_.metadata.image(), services_.node.id))
        node.address_problems.emplace_back(health::kNewAddressProblem);
    ClusterView counts = co_await count_partitions({});
    node.replicas = counts.replicas;
    node.out_of_sync = std::move(counts.behind);
    if (!metadata::SlowDisks(services_.metadata.image()).has_any_of(services_.node.id))
        co_return node;
    for (uint32_t index = 0; index < services_.router.count(); ++index) {
        auto work = [](ShardMonitor& there) { return there.replicas_outside(); };
        ReplicasOutside outside = co_await shards_.on(ShardIndex{index}, work);
        node.out_of_sync.count = std::max<int64_t>(node.out_of_sync.count - outside.standing_by, 0);
        if (outside.others.count > 0) node.out_of_sync.names = std::move(outside.others.names);
    }
    co_return node;
}

Task<bool> HealthMonitor::takes_new_clients(health::NodeState node) {
    if (node.phase != health::Phase::serving) co_return false;
    const Instant now = services_.ports.runtime.now();
    if (node.active_controller == kNoBroker) {
        controller_seen_ = std::min(controller_seen_, now);
        co_return takes_new_clients_ || now - controller_seen_ >= kMaxElectionTime;
    }
    controller_seen_ = now;
    const ClusterView counts = co_await count_partitions({});
    const metadata::MetadataImage& image = services_.metadata.image();
    const auto live = image.live_brokers();
    const auto is_ready = [&](const metadata::Broker* one) {
        return !counts.lagging_brokers.contains(one->id) &&
               !metadata::has_new_address(image, one->id);
    };
    // A rolling update restarts the lowest id last, so it stops no other broker because of this one.
    const bool stands_in = !node.is_fenced && !live.empty() &&
                           live.front()->id == services_.node.id &&
                           std::ranges::none_of(live, is_ready);
    takes_new_clients_ = stands_in || node.why_not_ready().empty();
    co_return takes_new_clients_;
}

Task<std::vector<health::Disk>> HealthMonitor::disks() {
    const int64_t reserve = services_.metadata.settings().number(setting::kOttlaDiskReserveBytes);
    std::vector<health::Disk> all;
    for (const storage::DirectoryUse& use : services_.store.uses(/*with_logs=*/false))
        all.push_back(
            {.directory = use.log_dir, .is_offline = use.is_offline, .reserve_bytes = reserve});
    for (health::Disk& disk : all) {
        if (disk.is_offline) continue;
        const Result<DiskSpace> space = co_await services_.ports.files.space(disk.directory);
        if (!space) continue;
        disk.total_bytes = static_cast<int64_t>(std::min<uint64_t>(space->size, INT64_MAX));
        disk.free_bytes = static_cast<int64_t>(std::min<uint64_t>(space->free, INT64_MAX));
    }
    co_return all;
}

Task<health::NodeState> HealthMonitor::node_state() {
    health::NodeState node = co_await readiness();
    node.disks = co_await disks();
    if (node.is_broker && node.phase == health::Phase::serving) {
        const metadata::ImagePtr image = services_.metadata.image_pointer();
        auto find = [&, settings = services_.metadata.settings()] {
            return inactive_protections(*image, settings, services_.node.id,
                                        !services_.node.object_stores.empty());
        };
        node.inactive_protections = co_await run_on_worker(
            services_.ports.runtime, find, image->configs.size() > kMaxConfigsReadInPlace);
    }
    for (uint32_t index = 0; index < services_.router.count(); ++index)
        add_storage_faults(shards_.instance_on(ShardIndex{index}).metrics(), node);
    const bool serves_clients = node.is_broker && node.phase == health::Phase::serving;
    for (uint32_t index = 0; serves_clients && index < services_.router.count(); ++index) {
        auto work = [](ShardMonitor& there) { return late_queues(there); };
        const auto late = co_await shards_.on(ShardIndex{index}, work);
        for (const std::string& name : late) node.late_queues.add(name);
        auto find = [](ShardMonitor& there) { return there.failed_coordinators(); };
        const auto failed = co_await shards_.on(ShardIndex{index}, find);
        std::ranges::copy(failed, std::back_inserter(node.failed_coordinators));
    }
    // The shards use one store, so the first that has problems speaks for all.
    for (uint32_t index = 0;
         index < services_.node.object_stores.size() && node.remote_problems.empty(); ++index) {
        auto work = [](ShardMonitor& there) { return there.remote_problems(); };
        node.remote_problems = co_await shards_.on(ShardIndex{index}, work);
    }
    co_return node;
}

Task<std::vector<health::Condition>> HealthMonitor::mirror_conditions() {
    std::vector<health::Condition> found;
    health::add_mirror_conditions(shards_.instance_on(ShardIndex{0}).metrics(), found);
    std::ranges::move(mirrors_.findings(), std::back_inserter(found));
    co_return found;
}

Task<Result<health::Quorum>> HealthMonitor::request_quorum(controller::Asker user) {
    protocol::DescribeQuorumRequest request;
    request.topics.push_back({"__cluster_metadata", {{0}}});
    controller::ControllerAsk encoded = controller::make_ask(request, std::move(user));
    encoded.is_single_attempt = true;
    Result<Buffer> body = co_await services_.controller.send_encoded(std::move(encoded));
    CO_TRY(auto response,
           controller::read_answer<protocol::DescribeQuorumRequest>(std::move(body)));
    const bool has_state = !response.topics.empty() && !response.topics[0].partitions.empty();
    const auto code = static_cast<ErrorCode>(has_state ? response.topics[0].partitions[0].error_code
                                                       : response.error_code);
    if (has_state && code == ErrorCode::none) co_return std::move(response.topics[0].partitions[0]);
    co_return fail(code == ErrorCode::none ? ErrorCode::malformed : code,
                   std::string(name_of(code)));
}

Task<health::ClusterState> HealthMonitor::local_view(health::NodeState node) {
    health::ClusterState state;
    protocol::DescribeClusterResponse& view = state.survey.cluster;
    view.ottla_node_id = services_.node.id.value();
    // While a node starts, its metadata is not current.
    if (node.phase != health::Phase::starting)
        view.ottla_active_controller = node.active_controller.value();
    view.ottla_problems = node.address_problems;
    std::erase(view.ottla_problems, health::kNewAddressProblem);
    view.ottla_conditions = node.conditions();
    std::vector<health::Condition> of_mirrors = co_await mirror_conditions();
    std::ranges::move(of_mirrors, std::back_inserter(view.ottla_conditions));
    for (const auto& [id, known] : services_.metadata.image().brokers) {
        view.brokers.push_back({.broker_id = id.value(), .is_fenced = known->fenced});
        state.survey.brokers.push_back({.id = id.value(), .is_fenced = known->fenced});
        if (id == services_.node.id) state.survey.brokers.back().view = view;
    }
    if (node.phase == health::Phase::serving && node.active_controller == services_.node.id) {
        controller::Asker self;
        self.is_this_process = true;
        state.quorum = co_await request_quorum(std::move(self));
    }
    ClusterView counts = co_await count_partitions({});
    state.partitions = std::move(counts.partitions);
    co_return state;
}

Task<Result<protocol::DescribeClusterResponse>> HealthMonitor::request_view(Endpoint address) {
    const Instant deadline = services_.ports.runtime.now() + kViewTimeout;
    CO_TRY(client::Connection* const connection, co_await peers_.to(std::move(address), deadline));
    co_return co_await connection->call(health::view_request(), deadline);
}

Task<health::SurveyedBroker> HealthMonitor::survey_broker(health::SurveyedBroker broker) {
    const metadata::Broker* const known = services_.metadata.image().broker(BrokerId{broker.id});
    const std::string listener = broker::peer_listeners(services_.node.settings).broker;
    const auto* const at = known == nullptr ? nullptr : known->endpoint(listener);
    if (broker.view || at == nullptr) co_return broker;
    const Endpoint address{at->host, at->port};
    broker.address = to_string(address);
    auto response = co_await request_view(address);
    // A dedicated controller need not have the credentials for the brokers' listener.
    if (response || services_.node.is_broker)
        broker.set_response(std::move(response), services_.node.cluster_id);
    co_return broker;
}

Task<health::ClusterState> HealthMonitor::survey_cluster(std::optional<controller::Asker> user) {
    health::NodeState node = co_await node_state();
    health::ClusterState state = co_await local_view(std::move(node));
    std::vector<Task<health::SurveyedBroker>> requests;
    requests.reserve(state.survey.brokers.size());
    for (health::SurveyedBroker& broker : state.survey.brokers)
        requests.push_back(survey_broker(std::move(broker)));
    state.survey.brokers = co_await when_all(services_.ports.runtime, std::move(requests));
    if (user && !state.quorum && !state.survey.has_lost_quorum())
        state.quorum = co_await request_quorum(*std::move(user));
    ClusterView counts = co_await count_partitions(state.survey.unreachable());
    state.partitions = std::move(counts.partitions);
    co_return state;
}

}  // namespace ottla::admin
