// SPDX-License-Identifier: Apache-2.0
#include "node/node.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "base/settings/replication.h"
#include "metadata/shutdown.h"
#include "node/listeners/listener_checks.h"
#include "node/listeners/protection.h"
#include "node/membership/handover_relay.h"
#include "node/membership/usage_reports.h"
#include "node/partitions/tiered_topics.h"
#include "shard/metadata_view.h"

namespace ottla::node {
namespace {

/// Whether another broker is live, or may come back in a moment and then lead one of this broker's partitions.
bool may_have_successor(const metadata::MetadataImage& image, BrokerId self) {
    const auto is_other = [self](const metadata::Broker* one) { return one->id != self; };
    if (std::ranges::any_of(image.live_brokers(), is_other)) return true;
    const auto may_return = [&](BrokerId one) {
        return one != self && !metadata::has_shut_down(image, one);
    };
    for (const auto& [id, topic] : image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (partition->leader == self && std::ranges::any_of(partition->eligible, may_return))
                return true;
        }
    }
    return false;
}

}  // namespace

Node::Node(broker::NodeFacts& facts,
           QuorumSetup setup,
           std::span<broker::Shard* const> shards,
           server::Frontend& frontend)
    : facts_(facts),
      control_(*shards.back()),
      frontend_(frontend),
      lifecycle_(frontend.services().ports, frontend.services().log),
      partitions_(facts, control_, lifecycle_.log()),
      storage_(lifecycle_,
               facts,
               control_,
               [this](const Uuid& id) {
                   partitions_.placement().avoid_directory(id);
                   partitions_.trash().mover().avoid_directory(id);
                   membership_.lost(id);
               }),
      quorum_(lifecycle_, facts, std::move(setup), frontend.services().metrics),
      recovery_(lifecycle_, facts, quorum_),
      membership_(
          lifecycle_.ports(),
          membership_options(facts.id, facts.settings, controller_connection_options(facts)),
          quorum_.channel(),
          quorum_,
          lifecycle_.log()),
      registration_(lifecycle_, facts, quorum_, storage_, membership_),
      metadata_(lifecycle_, frontend, quorum_, storage_, registration_, partitions_),
      requests_({lifecycle_, facts, quorum_, storage_, registration_, partitions_, metadata_}),
      watch_(lifecycle_, facts, quorum_, metadata_.applied()),
      clocks_(lifecycle_, quorum_, metadata_.applied(), frontend.services().metrics) {
    for (broker::Shard* shard : shards) shard->join(shards, requests_, storage_);
}

Task<Status> Node::open(storage::StorageSettings storage) {
    CO_TRY_STATUS(co_await storage_.open(storage, quorum_.setup()));
    CO_TRY_STATUS(co_await open_quorum());
    CO_TRY_STATUS(co_await recovery_.open(storage_.directories().identity().metadata_log));
    facts_.has_replaced_metadata = recovery_.has_diverged();
    CO_TRY_STATUS(check_found_settings());
    const controller::FoundMetadata& found = quorum_.driver().found();
    if (!quorum_.setup().others.empty()) {
        CO_TRY_STATUS(
            check_controllers_are_admitted(facts_, found.has_acl_for_nodes(), lifecycle_.log()));
    }
    LogDirectories& directories = storage_.directories();
    if (facts_.object_stores.empty()) {
        const std::vector<std::string> paths = directories.paths();
        auto checking =
            check_no_tiered_logs(lifecycle_.ports().files, paths, found.tiered_topics());
        CO_TRY_STATUS(co_await std::move(checking));
    }
    CO_TRY_STATUS(co_await storage_.serve(found.log_dirs_of(facts_.id)));
    partitions_.found(directories.logs(), directories.copies(), directories.served());
    partitions_.placement().set_ignoring_case(storage_.ignoring_case());
    partitions_.trash().found(directories.kept_logs(), directories.served());
    co_return Status();
}

Task<Status> Node::open_quorum() {
    const LogDirectories& directories = storage_.directories();
    controller::ControllerOptions options = quorum_options(facts_, quorum_.setup());
    options.audit = frontend_.audit();
    options.bootstrap = directories.identity().bootstrap;
    options.raft.directory = directories.identity().metadata_log;
    options.raft.last_writer = directories.last_writer();
    options.raft.known_end = directories.metadata_end();
    options.raft.self = {facts_.id, directories.identity().directory_id};
    options.raft.listener = broker::peer_listeners(facts_.settings).controller;
    if (facts_.is_controller) options.raft.own_endpoints = LogDirectories::voter_endpoints(facts_);
    // Its other directories have the logs of a cluster, so it must not create a new one.
    if (!directories.former_metadata_directory().is_zero()) options.raft.may_found = false;
    co_return co_await quorum_.open(std::move(options), metadata_);
}

Settings Node::found_settings() const {
    const auto& found = quorum_.driver().found().settings_of(std::to_string(facts_.id.value()));
    return metadata::with_dynamic(facts_.settings, {found.begin(), found.end()});
}

/// What the cluster's own settings say about protection counts as if it were configured here.
Status Node::check_found_settings() const {
    Settings all = facts_.settings;
    for (const std::string& broker : {std::string(), std::to_string(facts_.id.value())}) {
        for (const auto& [name, value] : quorum_.driver().found().settings_of(broker)) {
            // One that does not fit was never in force.
            (void)all.set(name, value, Settings::Source::command_line);
        }
    }
    const Status checked = check_found_protection(facts_.settings, all);
    if (checked) return {};
    return fail(
        checked.error().code,
        fmt::format("unsupported dynamic broker configuration in the cluster metadata: {}; change "
                    "it with kafka-configs while running Apache Kafka",
                    checked.error().detail));
}

Task<Status> Node::join_quorum() {
    CO_TRY_STATUS(co_await quorum_.join());
    lifecycle_.runtime().spawn(clocks_.run());
    co_await storage_.directories().note_metadata_directory();
    if (!quorum_.setup().others.empty()) CO_TRY_STATUS(check_served_levels(*quorum_.image()));
    if (facts_.is_controller) CO_TRY_STATUS(co_await registration_.register_controller());
    co_return co_await recovery_.run();
}

Task<Status> Node::join(std::vector<AdvertisedListener> listeners) {
    Runtime& runtime = lifecycle_.runtime();
    CO_TRY_STATUS(partitions_.inventory().refuse_tiered_logs(*quorum_.image()));
    CO_TRY_STATUS(co_await metadata_.wait_for_lost_logs(recovery_.may_rebuild()));
    partitions_.inventory().set_evidence(recovery_.deletion_evidence());
    if (facts_.is_broker) {
        LogDirectories& directories = storage_.directories();
        std::vector<storage::FoundLog> absent = directories.absent_logs();
        std::erase_if(absent, [this](const storage::FoundLog& log) {
            return trash().directory_of({log.topic_id, log.name.partition}).has_value();
        });
        const MissingLogs missing = partitions_.inventory().add_missing(
            *quorum_.image(), std::move(absent), directories.served());
        directories.forget_absent_logs_except(missing.names);
        CO_TRY_STATUS(
            co_await registration_.register_broker(std::move(listeners), missing.has_lost_any));
    }
    CO_TRY_STATUS(co_await metadata_.load_image());
    runtime.spawn(metadata_.run([this] { requests_.assign_misplaced(); }));
    if (facts_.is_broker) CO_TRY_STATUS(co_await membership_.wait_until_live(lifecycle_.retries()));
    co_await recovery_.finish();
    if (recovery_.is_reviewing()) runtime.spawn(finish_review());
    runtime.spawn(watch_.log_outages());
    metadata_.watch_stalls();
    if (facts_.is_broker) {
        runtime.spawn(watch_.detect_isolation(membership_, control_));
        runtime.spawn(relay_handovers(lifecycle_, control_, membership_));
        runtime.spawn(report_usage(lifecycle_, control_, frontend_, membership_, trash()));
    }
    requests_.assign_misplaced();
    partitions_.inventory().report_strays();
    co_return Status();
}

/// Otherwise the next start distrusts the trash again, as it must for the logs of a directory that is offline now.
Task<> Node::finish_review() {
    const Gate::Pass pass = lifecycle_.background().enter();
    if (!pass || std::ranges::any_of(storage_.directories().served(),
                                     [](const auto& one) { return one.failure.has_value(); }))
        co_return;
    while (partitions_.has_logs_to_set_aside()) {
        if (lifecycle_.is_stopping()) co_return;
        co_await lifecycle_.sleep_for(std::chrono::milliseconds(100));
    }
    co_await recovery_.finish_review();
}

Task<> Node::hand_over() {
    // Longer than the controller's deadlines together (controller/handovers.h). They start over with a new controller,
    // and Apache Kafka's has none.
    constexpr Duration kLimit = std::chrono::seconds(20);
    if (!facts_.settings.flag(setting::kControlledShutdownEnable)) co_return;
    // A broker that has not registered may not have opened the metadata log either.
    if (membership_.epoch().value() < 0) co_return;
    if (!may_have_successor(*quorum_.image(), facts_.id)) co_return;
    const bool has_timed_out = co_await membership_.hand_over(kLimit);
    if (!has_timed_out) co_return;
    lifecycle_.log().write(LogLevel::warning,
                           "controlled shutdown timed out: stopping before all leaderships have "
                           "moved to other brokers");
}

Task<> Node::begin_leaving() {
    lifecycle_.begin_stopping();
    metadata_.wake();
    for (uint32_t index = 0; index < facts_.shard_count; ++index) {
        auto work = [](broker::Shard& there) { return there.stop_waiting_for_space(); };
        (void)co_await control_.on(ShardIndex{index}, std::move(work));
    }
    co_await metadata_.close();
    co_await registration_.addresses().close();
    co_await membership_.close();
    metadata_end_ = co_await quorum_.close();
}

Task<Status> Node::leave() {
    co_await storage_.finish_recovery_before_close();
    co_await lifecycle_.background().close();
    co_await partitions_.close();
    co_await close_partitions();
    const Status closed = co_await storage_.close(membership_.epoch(), metadata_end_);
    if (!closed) {
        lifecycle_.log().write(
            LogLevel::error,
            fmt::format("the shutdown was not clean, so the next start will replay the "
                        "journal: {}",
                        closed.error().detail));
    }
    co_return closed;
}

Task<> Node::close_partitions() {
    std::vector<Task<Status>> closing;
    for (uint32_t index = 0; index < control_.router().count_with_control(); ++index) {
        auto work = [](broker::Shard& there) { return there.close(); };
        closing.push_back(control_.on(ShardIndex{index}, std::move(work)));
    }
    auto all = when_all(lifecycle_.runtime(), std::move(closing));
    (void)co_await std::move(all);
}

}  // namespace ottla::node
