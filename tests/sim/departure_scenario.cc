// SPDX-License-Identifier: Apache-2.0
// An operator removes three of six brokers and some log directories, and replaces a disk, while topics are in the
// trash. The operator acts on the judgement of base/departure.h alone. Meanwhile brokers are killed, and topics are
// undeleted and deleted again.
//
// Invariant: every topic comes back without accepting loss, with all its records and its replication factor.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/uuid.h"
#include "client/administration.h"
#include "client/configs.h"
#include "client/consumer.h"
#include "client/departure.h"
#include "client/producer.h"
#include "client/trash.h"
#include "protocol/alter_replica_log_dirs.h"
#include "protocol/delete_topics.h"
#include "storage/directory/meta_properties.h"
#include "tests/sim/bugs.h"
#include "tests/sim/cluster_scenario.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {
namespace {

constexpr int32_t kVoters = 3;
constexpr int32_t kPartitions = 2;
constexpr const char* kFirstDir = "/data/kafka";
constexpr const char* kSecondDir = "/data/second";

struct KeptTopic {
    std::string name;
    std::vector<int32_t> brokers;
    Uuid id{};
    std::map<std::pair<int32_t, Offset>, std::string> acknowledged{};
};

/// Each step can be repeated, because a request that timed out may take effect at any time.
class Remover final : public WorkloadClient {
public:
    Remover(ClusterWorld& world, Process& process) : WorkloadClient(world, process) {
        runtime_.spawn(run());
    }

private:
    [[nodiscard]] const metadata::MetadataImage& image() const { return world_.electable.image(); }
    [[nodiscard]] BrokerNode& node(int32_t id) const {
        return *world_.nodes.at(static_cast<size_t>(id - 1));
    }
    [[nodiscard]] Instant in_a_while() const { return runtime_.now() + std::chrono::seconds(3); }
    static Status not_yet(std::string what) {
        return fail(ErrorCode::replica_not_available, std::move(what));
    }

    Task<> repeat(std::string what, std::function<Task<Status>()> step) {
        const Instant end = runtime_.now() + std::chrono::seconds(120);
        while (goes_on()) {
            const Status done = co_await step();
            if (done) co_return;
            world_.world.note(fmt::format("{}: {}", what, done.error().detail));
            if (runtime_.now() > end)
                world_.history.fail(fmt::format("departure: cannot {}: {} {}", what,
                                                name_of(done.error().code), done.error().detail));
            co_await back_off();
        }
    }

    Task<> run() {
        topics_ = {{"on-leaving", {4, 5, 6}}, {"on-voters", {1, 2, 3}}, {"on-both", {2, 5, 6}},
                   {"only-on-1", {1}},        {"only-on-2", {2}},       {"only-on-4", {4}}};
        for (KeptTopic& topic : topics_) {
            co_await repeat("fill " + topic.name, [&] { return fill(topic); });
            co_await repeat("delete " + topic.name, [&] { return remove(topic); });
        }
        // Broker 3 has no only replica yet.
        if (random_.below(2) == 0) co_await replace_first_disk(3);
        std::vector<int32_t> brokers{1, 2, 4, 5, 6};
        while (!brokers.empty() && goes_on()) {
            const int32_t broker = brokers[random_.below(brokers.size())];
            std::erase(brokers, broker);
            if (broker <= kVoters || random_.below(3) == 0) co_await remove_directory(broker);
            if (broker > kVoters) co_await remove_broker(broker);
        }
        for (KeptTopic& topic : topics_)
            co_await repeat("undelete " + topic.name, [&] { return restore(topic); });
        --world_.clients_running;
    }

    // Topics.

    Task<Status> fill(KeptTopic& topic) {
        protocol::CreateTopicsRequest request{.topics = {{topic.name, -1, -1}}};
        for (int32_t index = 0; index < kPartitions; ++index)
            request.topics[0].assignments.push_back({index, topic.brokers});
        if (topic.brokers.size() == 1)
            request.topics[0].configs.push_back({"min.insync.replicas", "1"});
        CO_TRY(const auto response, co_await ask(std::move(request), soon()));
        CO_TRY_STATUS(check_created(response.topics.at(0).error_code));
        if (!image().topic(topic.name)) co_return not_yet("it is not committed");
        topic.id = image().topic(topic.name)->id;
        client_.forget(topic.name);
        client::Producer producer(client_, {});
        while (topic.acknowledged.size() < 8) {
            const auto partition = static_cast<int32_t>(topic.acknowledged.size() % kPartitions);
            const std::string value = fmt::format("{:x>{}}", ++values_, random_.between(1, 5000));
            CO_TRY(const Offset offset, co_await producer.append(topic.name, partition,
                                                                 {{.value = value}}, in_a_while()));
            topic.acknowledged.emplace(std::pair(partition, offset), value);
        }
        co_return check_replicated(topic);
    }

    [[nodiscard]] Status check_replicated(const KeptTopic& topic) const {
        for (const auto& [index, partition] : image().topic(topic.id)->partitions) {
            if (partition->isr.size() < topic.brokers.size())
                return not_yet("it has too few replicas in sync");
        }
        return {};
    }

    Task<Status> remove(KeptTopic& topic) {
        if (!image().topic(topic.id)) co_return Status();
        protocol::DeleteTopicsRequest request{.topics = {{std::nullopt, topic.id}},
                                              .timeout_ms = 1000};
        CO_TRY_STATUS(co_await ask(std::move(request), std::chrono::seconds(20)));
        co_return not_yet("it is not committed");
    }

    Task<Status> undelete(KeptTopic& topic) {
        if (image().topic(topic.id)) co_return Status();
        CO_TRY(const auto survey, co_await client::survey_trash(client_, topic.id, in_a_while()));
        if (!survey.topics.contains(topic.id)) co_return not_yet("the trash does not list it");
        client::UndeleteOptions options{.name = topic.name};
        CO_TRY_STATUS(co_await client::undelete_topic(client_, survey.topics.at(topic.id),
                                                      std::move(options), in_a_while()));
        co_return image().topic(topic.id) ? Status() : not_yet("it is not committed");
    }

    Task<Status> restore(KeptTopic& topic) {
        CO_TRY_STATUS(co_await undelete(topic));
        CO_TRY_STATUS(check_replicated(topic));
        client_.forget(topic.name);
        client::Consumer consumer(client_, topic.name);
        consumer.assign({{0, Offset{0}}, {1, Offset{0}}});
        auto unread = topic.acknowledged;
        for (const Instant end = in_a_while(); !unread.empty();) {
            if (runtime_.now() > end) co_return not_yet("acknowledged records are missing");
            CO_TRY(const auto records, co_await consumer.poll(std::chrono::milliseconds(200)));
            for (const client::ConsumedRecord& record : records) {
                const auto wanted = unread.find({record.partition, record.offset});
                if (wanted != unread.end() && wanted->second == record.value) unread.erase(wanted);
            }
        }
        co_return Status();
    }

    // Departures.

    /// Stops the process from outside this one, runs `meanwhile`, and starts it again if `returns`.
    Task<> strike(int32_t broker, bool returns, std::function<void()> meanwhile = {}) {
        const bool cuts_power = world_.mood.power_may_fail && random_.below(2) == 0;
        world_.world.schedule_in(
            Duration(), EventKind::control,
            [&struck = node(broker), cuts_power, returns, meanwhile = std::move(meanwhile)] {
                if (cuts_power) struck.machine.power_cut();
                struck.process.kill();
                if (meanwhile) meanwhile();
                if (returns) struck.start();
            });
        (void)co_await runtime_.sleep_for(std::chrono::milliseconds(1));
    }

    Task<Status> check_serving(int32_t broker) {
        co_return node(broker).is_serving() ? Status() : not_yet("the broker is starting");
    }

    Task<> disturb(int32_t broker) {
        (void)co_await runtime_.sleep_for(std::chrono::microseconds(random_.below(60'000)));
        if (random_.below(2) == 0) co_await strike(broker, /*returns=*/true);
        KeptTopic& topic = topics_[random_.below(topics_.size())];
        if (random_.below(2) == 0) co_return;
        co_await repeat("undelete " + topic.name, [&] { return undelete(topic); });
        if (random_.below(2) == 0)
            co_await repeat("delete " + topic.name, [&] { return remove(topic); });
    }

    Task<Result<departure::Verdict>> judge(departure::Place place) {
        const departure::Places leaving{std::move(place)};
        CO_TRY(const auto survey,
               co_await client::survey_departure(client_, leaving, std::chrono::seconds(3)));
        // The operator knows that every broker which is down will return.
        if (survey.unsettled + survey.moving_logs > 0 || !survey.holdings.unknown.empty())
            co_return fail(ErrorCode::replica_not_available, "it is not settled");
        co_return departure::judge(leaving, survey.holdings);
    }

    Task<Status> configure(std::string resource, std::vector<client::ConfigChange> changes) {
        return client::alter_configs(client_, client::ConfigOf::broker, std::move(resource),
                                     std::move(changes), in_a_while());
    }

    Task<Status> empty_broker(int32_t broker) {
        CO_TRY(const departure::Verdict verdict, co_await judge({broker}));
        for (const departure::Finding& lost : verdict.lost)
            CO_TRY_STATUS(co_await undelete(*std::ranges::find(topics_, lost.id, &KeptTopic::id)));
        co_return verdict.is_safe() ? Status() : not_yet("it has replicas");
    }

    Task<Status> unregister(int32_t broker) {
        if (image().broker(BrokerId{broker}) == nullptr) co_return Status();
        client::Administration administration(client_);
        CO_TRY_STATUS(co_await administration.unregister_broker(broker, in_a_while()));
        co_return not_yet("it is not committed");
    }

    Task<> remove_broker(int32_t broker) {
        co_await repeat("decommission", [&] {
            return configure("", {{"ottla.balancer.decommission", std::to_string(broker)}});
        });
        co_await disturb(broker);
        co_await repeat("empty a broker", [&] { return empty_broker(broker); });
        co_await strike(broker, /*returns=*/false);
        co_await repeat("unregister", [&] { return unregister(broker); });
        co_await delete_some();
    }

    Task<> delete_some() {
        for (KeptTopic& topic : topics_) {
            if (random_.below(4) != 0)
                co_await repeat("delete " + topic.name, [&] { return remove(topic); });
        }
    }

    Task<Status> empty_directory(int32_t broker, std::string from, std::string to) {
        CO_TRY(const departure::Verdict verdict, co_await judge({broker, from}));
        if (verdict.metadata_logs.empty() == (from == kFirstDir))
            world_.history.fail("departure: the verdict is wrong about the metadata log");
        if (verdict.is_safe() && verdict.fewer.empty()) co_return Status();
        protocol::AlterReplicaLogDirsRequest request{.dirs = {{to, {}}}};
        for (const departure::Finding& live : verdict.replicas)
            request.dirs[0].topics.push_back({live.name, {0, 1}});
        CO_TRY(client::Connection* const connection,
               co_await client_.broker(BrokerId{broker}, in_a_while()));
        CO_TRY_STATUS(co_await connection->call(std::move(request), in_a_while()));
        co_return not_yet("it has logs");
    }

    Task<> remove_directory(int32_t broker) {
        const bool is_first = random_.below(2) == 0;
        const std::string from = is_first ? kFirstDir : kSecondDir;
        const std::string to = is_first ? kSecondDir : kFirstDir;
        const std::string rate = random_.below(2) == 0 ? "300000" : "1000000000";
        co_await repeat("cordon", [&] {
            return configure(std::to_string(broker),
                             {{"cordoned.log.dirs", from},
                              {"replica.alter.log.dirs.io.max.bytes.per.second", rate}});
        });
        co_await disturb(broker);
        co_await repeat("empty a directory", [&] { return empty_directory(broker, from, to); });
        auto unmount = [&struck = node(broker), is_first, from, to] {
            SimDisk& disk = struck.machine.disk();
            if (is_first) {
                const Status moved =
                    disk.rename(from + "/__cluster_metadata-0", to + "/__cluster_metadata-0");
                CHECK(moved.has_value(), "the first directory has the metadata log");
                disk.sync_all(disk.version());
            }
            disk.wipe(from);
            struck.own_settings.emplace_back("log.dirs", to);
        };
        co_await strike(broker, /*returns=*/true, unmount);
        co_await repeat("start without a directory", [&] { return check_serving(broker); });
        co_await repeat("uncordon", [&] {
            return configure(std::to_string(broker), {{"cordoned.log.dirs", std::nullopt}});
        });
        co_await delete_some();
    }

    Task<> replace_first_disk(int32_t broker) {
        auto replace = [&struck = node(broker)] {
            SimDisk& disk = struck.machine.disk();
            const auto meta = storage::parse_meta_properties(
                disk.contents(std::string(kFirstDir) + "/meta.properties").value());
            struck.own_settings.emplace_back("ottla.lost.directories",
                                             to_string(meta.value().directory_id));
            disk.wipe(kFirstDir);
        };
        co_await strike(broker, /*returns=*/true, replace);
        (void)co_await runtime_.sleep_for(std::chrono::microseconds(random_.below(30'000)));
        if (random_.below(2) == 0) co_await strike(broker, /*returns=*/true);
        co_await repeat("start with a new disk", [&] { return check_serving(broker); });
    }

    std::vector<KeptTopic> topics_;
    int values_ = 0;
};

}  // namespace

ScenarioOutcome run_departure_scenario(const ScenarioOptions& options) {
    ClusterOptions given{.seed = options.seed,
                         .layout = {.nodes = 6, .controllers = kVoters},
                         .verbose = options.verbose};
    given.wrong_settings = {{"log.dirs", fmt::format("{},{}", kFirstDir, kSecondDir)},
                            {"auto.create.topics.enable", "false"},
                            {"ottla.balancer.interval.ms", "300"}};
    set_bug(given.bugs, options.bug);
    ClusterWorld cluster(given);
    cluster.start_brokers();
    ++cluster.clients_running;
    cluster.world.add_machine("remover")
        .add_process("admin", 1)
        .start(
            [&cluster](Process& process) { return std::make_unique<Remover>(cluster, process); });
    if (!cluster.run_to_end(std::chrono::seconds(1200)))
        cluster.history.fail("departure: the operator does not finish");
    return outcome_of(cluster);
}

}  // namespace ottla::sim
