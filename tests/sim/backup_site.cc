// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/backup_site.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "client/configs.h"
#include "client/consumer.h"
#include "client/offsets.h"
#include "protocol/create_topics.h"

namespace ottla::sim {

using namespace std::chrono_literals;

BackupSite::BackupSite(const ScenarioOptions& options)
    : bug(options.bug),
      world(WorldOptions{.seed = options.seed, .verbose = options.verbose}),
      random(world.random_for("operator")),
      laptop(world.add_machine("laptop").add_process("client", 1)),
      drill(world, kDrillNode, true, bug) {}

void BackupSite::found_cluster(int32_t count,
                               const Values& settings,
                               std::optional<uint32_t> shards) {
    const auto configure = [&](RecoveryNode& node, SimBucket& bucket, const std::string& voters) {
        node.serve_with_store(bucket, shards.value_or(static_cast<uint32_t>(random.between(1, 2))));
        node.set("controller.quorum.voters", voters);
        node.set("remote.log.manager.task.interval.ms", "1000");
        node.set("rlmm.config.remote.log.metadata.topic.num.partitions", "2");
        node.set("offsets.topic.num.partitions", "2");
        node.set("transaction.state.log.num.partitions", "1");
        node.set("log.cleaner.backoff.ms", "2000");
        node.set("replica.lag.time.max.ms", "5000");
    };
    laptop.start();
    for (int32_t id = 1; id <= count; ++id) {
        RecoveryNode& node = nodes.emplace_back(world, id, true, bug);
        configure(node, store,
                  count == 1 ? "1@node-1:9093" : "1@node-1:9093,2@node-2:9093,3@node-3:9093");
        node.set("log.retention.ms", "-1");
        for (const auto& [name, value] : settings) node.set(name, value);
        brokers.push_back({fmt::format("node-{}", id), 9092});
    }
    configure(drill, copy, "9@node-9:9093");
    drill.set("log.retention.ms", "1");
    wait(5s);
}

void BackupSite::violate(const std::string& what) {
    if (failure.empty()) failure = what;
}

ScenarioOutcome BackupSite::outcome() const {
    return {world.trace_hash(), world.events(), std::chrono::duration<double>(world.now()).count(),
            failure};
}

void BackupSite::wait(Duration span) {
    for (const Duration end = world.now() + span; world.now() < end;) {
        for (RecoveryNode& node : nodes) {
            node.supervise();
            node.start();
        }
        world.run_for(std::min<Duration>(1s, end - world.now()));
    }
}

Instant BackupSite::deadline() const { return laptop.runtime(0).now() + 3s; }

Task<Status> BackupSite::connect_and(Request request, std::vector<Endpoint> to) {
    client::Client client(laptop.ports(0), std::move(to));
    const Status done = co_await request(client);
    co_await client.close();
    co_return done;
}

Status BackupSite::attempt(const Request& request, const std::vector<Endpoint>& to) {
    return run(world, laptop.runtime(0), connect_and(request, to));
}

void BackupSite::insist(const std::string& subject,
                        const Request& request,
                        const std::vector<Endpoint>& to) {
    Status done;
    for (int attempts = 0; attempts < 10; ++attempts) {
        done = attempt(request, to);
        if (done) return;
        wait(2s);
    }
    violate(fmt::format("liveness: a request about {} fails: {}", subject, done.error().detail));
}

Task<Status> BackupSite::create(client::Client& client,
                                std::string topic,
                                Values config,
                                int32_t partitions) const {
    protocol::CreateTopicsRequest request;
    request.topics.push_back({topic, partitions, static_cast<int16_t>(nodes.size()), {}, {}});
    for (const auto& [name, value] : config) request.topics[0].configs.push_back({name, value});
    CO_TRY(client::Connection * connection, co_await client.any(deadline()));
    CO_TRY(const auto response, co_await connection->call(std::move(request), deadline()));
    const auto& result = response.topics.at(0);
    if (result.error_code == 0) co_return Status();
    co_return fail(ErrorCode{result.error_code}, result.error_message.value_or(""));
}

void BackupSite::create_topic(const std::string& topic, const Values& config, int32_t partitions) {
    insist(
        topic, [&](client::Client& client) { return create(client, topic, config, partitions); },
        brokers);
}

void BackupSite::alter(const std::string& topic,
                       const std::string& name,
                       const std::string& value) {
    const auto request = [&](client::Client& client) {
        return client::alter_configs(
            client, topic.empty() ? client::ConfigOf::broker : client::ConfigOf::topic, topic,
            {{name, value.empty() ? std::nullopt : std::optional(value)}}, deadline());
    };
    insist(name, request, brokers);
}

Task<Result<Offset>> BackupSite::append(client::Client& client,
                                        TopicPartition partition,
                                        std::vector<client::RecordToSend> records) const {
    CO_TRY_STATUS(co_await client.topic(partition.topic, false, deadline()));
    client::Producer producer(client, {.request_timeout = 2s});
    co_return co_await producer.append(partition.topic, partition.partition.value(),
                                       std::move(records), deadline());
}

Task<Status> BackupSite::read(client::Client& client,
                              std::string topic,
                              Log& into,
                              bool is_committed) const {
    const std::vector<TopicPartition> partition{{topic, PartitionIndex{0}}};
    CO_TRY(const auto ends,
           co_await client::offsets_at(client, partition, client::kLogEnd, deadline()));
    client::Consumer consumer(client, topic);
    if (is_committed) consumer.set_isolation(client::Isolation::read_committed);
    CO_TRY_STATUS(co_await consumer.start(client::StartAt::earliest, deadline()));
    for (const Instant end = deadline() + 60s; consumer.positions().at(0) < ends.begin()->second;) {
        if (deadline() > end)
            co_return fail(ErrorCode::request_timed_out, "its records cannot be read");
        CO_TRY(const auto records, co_await consumer.poll(500ms));
        for (const client::ConsumedRecord& record : records) {
            if (record.key != "padding" && record.value) into[record.offset] = *record.value;
        }
    }
    co_return Status();
}

Result<app::restore::RestorePlan> BackupSite::start_drill(app::restore::PointChoice point) {
    const bool accepts_loss = point.at.has_value();
    auto plan = drill.restore({.point = std::move(point),
                               .brokers = {kDrillNode},
                               .is_forced = true,
                               .beginning = raft::Beginning::with_others},
                              accepts_loss);
    if (plan) drill.start();
    return plan;
}

std::vector<remote::RestorePoint> BackupSite::points(size_t max_count) const {
    const std::string folder = remote::kPointsFolder;
    const std::ranges::subrange objects(store.objects.lower_bound(folder),
                                        store.objects.lower_bound(folder + '~'));
    std::vector<remote::RestorePoint> found;
    for (const auto& [key, object] : std::views::reverse(objects)) {
        if (found.size() == max_count) break;
        auto point = remote::decode_point(object.bytes);
        if (!point) continue;
        point->name = remote::backup_name(key).value();
        found.push_back(*std::move(point));
    }
    return found;
}

}  // namespace ottla::sim
