// SPDX-License-Identifier: Apache-2.0
#include "shard/shard.h"

#include "base/time_slice.h"
#include "config/node_facts.h"
#include "config/storage_settings.h"

namespace ottla::broker {

Shard::Shard(Ports ports, const NodeFacts& node, Logger& log, storage::StorageSettings storage)
    : RouterHolder{ShardRouter(ports.runtime)},
      Sharded(own_router),
      services_{.ports = ports,
                .node = node,
                .log = log,
                .metrics = metrics_,
                .limits = limits_,
                .codecs = codecs_,
                .router = own_router,
                .metadata = metadata_,
                .partitions = partitions_,
                .store = store_,
                .controller = controller_,
                .topic_creator = topic_creator_,
                .log_moves = log_moves_},
      background_(ports.runtime),
      metadata_(ports.runtime, node),
      partitions_(ports.runtime, node.id),
      handovers_(node.faults),
      storage_events_(services_, background_),
      limits_(ports.runtime, metrics_, log),
      controller_(own_router),
      topic_creator_(services_, background_),
      log_moves_(services_, background_),
      store_(ports, storage, &storage_events_) {
    metadata_.watch_settings(*this);
}

Shard::~Shard() = default;

void Shard::join(std::span<Shard* const> shards,
                 ControllerLink& controller,
                 DirectoryWatcher& watcher) {
    std::vector<const ShardRouter*> routers;
    for (const Shard* shard : shards) routers.push_back(&shard->router());
    router().connect(std::move(routers));
    controller_.connect(controller);
    storage_events_.connect(watcher);
    store_.use_pools_of(shards.front()->store_);
}

std::span<const std::unique_ptr<Feature>> Shard::running_features() const {
    const bool is_data_shard = runtime().shard().value() < router().count();
    return {features_.data(), is_data_shard ? features_.size() : 1};
}

void Shard::settings_changed(const Settings& settings) {
    store_.configure(storage_settings(settings, services_.node));
    for (const auto& feature : running_features()) feature->on_settings(settings);
}

void Shard::publish(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective) {
    metadata_.apply(std::move(image), std::move(effective));
    handovers_.applied(metadata_.image().end, metadata_.image().epoch);
    for (const auto& feature : running_features()) feature->on_metadata(metadata_.image());
    metadata_.wake_waiters();
}

Task<Status> Shard::show(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective) {
    publish(std::move(image), std::move(effective));
    co_return Status();
}

Task<Status> Shard::topics_deleted(std::set<std::string> names) {
    for (const auto& feature : running_features()) feature->on_topics_deleted(names);
    co_return Status();
}

Task<std::vector<replication::HandoverReport>> Shard::report_handovers(
    std::optional<replication::HandoverList> list) {
    if (list) handovers_.update(*list);
    std::vector<replication::HandoverReport> reports;
    TimeSlice slice(runtime());
    const std::vector<replication::HandoverHolds::Key> keys = handovers_.listed();
    for (const auto& key : keys) {
        if (slice.is_over()) co_await slice.yield();
        replication::Partition* const partition = partitions_.find({key.first, key.second});
        if (partition == nullptr) continue;
        auto report = handovers_.report(key, partition->replicas(), partition->log().log_end(),
                                        runtime().now());
        if (report) reports.push_back(*std::move(report));
    }
    co_return reports;
}

bool Shard::log_opened(const PartitionKey& key, storage::Log& log) {
    if (partitions_.opened(key, log) == nullptr) return false;
    for (const auto& feature : running_features()) feature->on_partition_open(key);
    return true;
}

Task<Status> Shard::stop_waiting_for_space() {
    topic_creator_.cancel();
    storage_events_.stop_spreading_failures();
    store_.stop_waiting_for_space();
    co_return Status();
}

void Shard::add_routes(http::Router& router) {
    for (const auto& feature : running_features()) feature->add_routes(router);
}

Task<Status> Shard::listen() {
    for (const auto& feature : running_features()) CO_TRY_STATUS(co_await feature->listen());
    co_return Status();
}

void Shard::on_serving() {
    for (const auto& feature : running_features()) feature->on_serving();
}

Task<> Shard::close_routes() {
    for (const auto& feature : running_features()) co_await feature->close_routes();
}

Task<> Shard::drain() {
    for (const auto& feature : running_features()) co_await feature->drain();
}

Task<Status> Shard::close() {
    const Error why{ErrorCode::not_leader_or_follower, "the broker is stopping"};
    for (const auto& feature : running_features()) co_await feature->resign();
    co_await partitions_.close(why);
    for (const auto& feature : running_features()) co_await feature->stop();
    co_await background_.close();
    co_return Status();
}

}  // namespace ottla::broker
