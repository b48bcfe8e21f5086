// SPDX-License-Identifier: Apache-2.0
// The scenario `load`: a few busy topics among many empty ones, on three brokers that grow to six. A power cut interrupts the
// balancer. Then further consumers come and go, with a period from the seed.
//
// Invariants: each broker ends within 15 % of the mean traffic. Once the second rise of a swinging load has been balanced,
// no partition returns to an earlier place, and none moves at all if each rise fills the balancer's window.
// The replication factor stays, and no acknowledged record is lost.
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/consumer.h"
#include "client/producer.h"
#include "protocol/create_topics.h"
#include "tests/sim/recovery_node.h"
#include "tests/sim/scenario.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr int32_t kLoadBrokers = 6;
constexpr size_t kLoadTopics = 48;
constexpr size_t kBusyTopics = 18;
constexpr size_t kReadBytes = 16'000;
/// Nine samples, and the partial ones at both ends.
constexpr Duration kFullWindow = 12s;

class LoadRun {
public:
    explicit LoadRun(const ScenarioOptions& options)
        : bug_(options.bug),
          world_(WorldOptions{.seed = options.seed, .verbose = options.verbose}),
          random_(world_.random_for("operator")),
          laptop_(world_.add_machine("laptop").add_process("client", 1)) {}

    ScenarioOutcome run() {
        laptop_.start();
        for (int32_t id = 0; id <= kLoadBrokers / 2; ++id) add_node(id);
        while (busy_.size() < kBusyTopics)
            busy_.emplace(fmt::format("t{}", random_.below(kLoadTopics)), Offset{0});
        world_.run_for(5s);
        work(20s);
        for (int32_t id = 1 + (kLoadBrokers / 2); id <= kLoadBrokers; ++id) add_node(id);
        work(std::chrono::seconds(random_.between(5, 15)));
        RecoveryNode& victim = nodes_[random_.below(nodes_.size())];
        victim.cut_power();
        victim.start();
        work(90s);
        check_evenness();
        if (failure_.empty()) swing();
        return {world_.trace_hash(), world_.events(),
                std::chrono::duration<double>(world_.now()).count(), failure_};
    }

private:
    void add_node(int32_t id) {
        RecoveryNode& node = nodes_.emplace_back(world_, id, id == 0, bug_);
        node.set("controller.quorum.voters", "0@node-0:9093");
        node.set("ottla.balancer.initial.mode", "full");
        node.set("ottla.balancer.interval.ms", "1000");
        node.set("leader.imbalance.check.interval.seconds", "5");
        node.start();
    }

    void check_evenness() {
        std::map<int32_t, size_t> led;
        for (const auto& [topic, end] : busy_) {
            const std::vector<int32_t>& replicas = layout_[topic];
            if (replicas.size() != 2)
                failure_ = fmt::format("balancer: {} has {} replicas", topic, replicas.size());
            if (!replicas.empty()) ++led[replicas.front()];
        }
        for (const auto& [broker, count] : led) {
            if (count * kLoadBrokers != kBusyTopics)
                failure_ = fmt::format("balancer: broker {} is left with {} of {} busy leaders",
                                       broker, count, kBusyTopics);
        }
    }

    /// In turns, the topics of one broker and those of another get twice the readers.
    void swing() {
        std::map<int32_t, std::set<std::string>> by_leader;
        for (const auto& [topic, end] : busy_) by_leader[layout_[topic].front()].insert(topic);
        if (random_.below(2) == 0) by_leader[2].clear();
        const Duration half_period = std::chrono::seconds(random_.between(2, 45));
        const auto run_cycles = [&](int64_t count) {
            for (int64_t half = 0; half < 2 * count; ++half) {
                surging_ = by_leader[static_cast<int32_t>(1 + (half % 2))];
                work(half_period);
            }
        };
        left_.clear();
        run_cycles(2 + (40s / half_period));
        changes_ = returns_ = 0;
        run_cycles(1 + (40s / half_period));
        // How much of a shorter rise counts depends on where the samples fall, so its peak may be seen late.
        if (returns_ > 0 || (changes_ > 0 && half_period >= kFullWindow))
            failure_ = "balancer: load that swings moves partitions back and forth";
    }

    void work(Duration span) { (void)sim::run(world_, laptop_.runtime(0), run_clients(span)); }
    [[nodiscard]] Instant deadline() const { return laptop_.runtime(0).now() + 3s; }

    Task<Status> run_clients(Duration span) {
        Runtime& runtime = laptop_.runtime(0);
        client::Client client(laptop_.ports(0), {{"node-1", 9092}, {"node-2", 9092}});
        for (Instant next = runtime.now(), end = next + span; runtime.now() < end;) {
            std::vector<Task<Status>> requests;
            requests.push_back(watch_layout(client));
            for (const auto& [topic, offset] : busy_) requests.push_back(use(client, topic));
            (void)co_await when_all(runtime, std::move(requests));
            next = std::max(next + 1s, runtime.now());
            (void)co_await runtime.sleep_until(next);
        }
        co_await client.close();
        co_return Status();
    }

    Task<Status> watch_layout(client::Client& client) {
        CO_TRY(client::Connection* const connection, co_await client.any(deadline()));
        protocol::MetadataRequest all;
        all.topics.reset();
        CO_TRY(const auto metadata, co_await connection->call(std::move(all), deadline()));
        for (const auto& topic : metadata.topics) {
            const std::vector<int32_t>& replicas = topic.partitions.at(0).replica_nodes;
            if (layout_[*topic.name] == replicas) continue;
            ++changes_;
            returns_ += left_.count({*topic.name, replicas});
            left_.emplace(*topic.name, std::exchange(layout_[*topic.name], replicas));
        }
        if (!metadata.topics.empty()) co_return Status();
        protocol::CreateTopicsRequest request;
        for (size_t i = 0; i < kLoadTopics; ++i)
            request.topics.push_back({fmt::format("t{}", i), 1, 2, {}, {}});
        CO_TRY_STATUS(co_await connection->call(std::move(request), deadline()));
        co_return Status();
    }

    /// Most of the traffic is the first record, which is read again and again.
    Task<Status> use(client::Client& client, std::string topic) {
        CO_TRY_STATUS(co_await client.topic(topic, false, deadline()));
        Offset& end = busy_.at(topic);
        if (end == Offset{0} || random_.below(8) == 0) {
            client::Producer producer(client, {.request_timeout = 2s});
            std::vector<client::RecordToSend> records{
                {"key", std::string(end == Offset{0} ? kReadBytes : 10, 'x')}};
            CO_TRY(const Offset offset, co_await producer.append(topic, 0, records, deadline()));
            if (offset < std::exchange(end, offset + 1))
                failure_ = "durability: a move has lost records of " + topic;
        }
        client::Consumer consumer(client, topic, 1);
        for (size_t readers = 1 + surging_.count(topic); readers > 0; --readers) {
            consumer.assign({{0, Offset{0}}});
            CO_TRY_STATUS(co_await consumer.poll(100ms));
        }
        co_return Status();
    }

    std::string bug_;
    World world_;
    Random random_;
    Process& laptop_;
    std::deque<RecoveryNode> nodes_;
    /// With the end of their acknowledged records.
    std::map<std::string, Offset> busy_;
    std::set<std::string> surging_;
    std::map<std::string, std::vector<int32_t>> layout_;
    /// The replicas that topics have had before.
    std::set<std::pair<std::string, std::vector<int32_t>>> left_;
    uint64_t changes_ = 0;
    uint64_t returns_ = 0;
    std::string failure_;
};

}  // namespace

ScenarioOutcome run_load_scenario(const ScenarioOptions& options) { return LoadRun(options).run(); }

}  // namespace ottla::sim
