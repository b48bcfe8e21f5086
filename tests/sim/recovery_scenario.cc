// SPDX-License-Identifier: Apache-2.0
// The scenario `recovery`: an operator loses the disks of controllers, starts old copies of them,
// and recovers the quorum in each of the manual's ways, with power cuts in between. Nodes 1 to 3
// are controllers, and 4 to 6 brokers. A supervisor restarts whatever exits.
//
// Invariants: an acknowledged record stays on some broker's disk unless its topic was deleted. A
// recovery from the brokers' copies loses nothing at all. Every recovery ends with all nodes serving.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <deque>
#include <set>
#include <utility>

#include "client/administration.h"
#include "client/producer.h"
#include "protocol/create_topics.h"
#include "protocol/delete_topics.h"
#include "protocol/incremental_alter_configs.h"
#include "tests/sim/recovery_node.h"
#include "tests/sim/scenario.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr size_t kControllers = 3;
constexpr size_t kNodes = 6;
constexpr const char* kVoterList = "1@node-1:9093,2@node-2:9093,3@node-3:9093";

struct KnownTopic {
    /// It is created with a short retention, and gets records only once that is lifted.
    bool keeps_records = false;
    /// No recovery since its creation has dropped metadata.
    bool is_whole = true;
    Offset last_offset = kNoOffset;
    std::vector<std::string> records;
};

class RecoveryRun {
public:
    explicit RecoveryRun(const ScenarioOptions& options)
        : bug_(options.bug),
          world_(WorldOptions{.seed = options.seed, .verbose = options.verbose}),
          random_(world_.random_for("operator")),
          laptop_(world_.add_machine("laptop").add_process("client", 1)) {}

    ScenarioOutcome run() {
        found_cluster();
        for (uint64_t rounds = random_.between(1, 3); rounds > 0 && failure_.empty(); --rounds) {
            work();
            for (size_t i = 0; i < kControllers; ++i) old_disks_.at(i) = nodes_[i].copy_disk();
            work();
            lose_and_recover_quorum();
            interrupt_starts();
            start_all();
            check_writes();
            check_disks();
        }
        return {world_.trace_hash(), world_.events(),
                std::chrono::duration<double>(world_.now()).count(), failure_};
    }

private:
    using Action = Task<Status> (RecoveryRun::*)(client::Client&, std::string);

    void found_cluster() {
        laptop_.start();
        const bool is_dynamic = random_.below(3) == 0;
        const bool takes_snapshots = random_.below(2) == 0;
        for (size_t i = 0; i < kNodes; ++i) {
            RecoveryNode& node =
                nodes_.emplace_back(world_, static_cast<int32_t>(i + 1), i < kControllers, bug_);
            node.set("log.retention.check.interval.ms", "1000");
            node.set("replica.lag.time.max.ms", "5000");
            node.set("ottla.trash.retention.ms", "0");
            if (takes_snapshots) node.set("metadata.log.max.record.bytes.between.snapshots", "700");
            if (!is_dynamic) node.set("controller.quorum.voters", kVoterList);
            if (!is_dynamic) continue;
            if (i == 0) node.start();
            if (i < kControllers) node.set("controller.quorum.auto.join.enable", "true");
            node.set("controller.quorum.bootstrap.servers", "node-1:9093,node-2:9093,node-3:9093");
        }
        start_all();
        wait(5s);
    }

    void violate(const std::string& what) {
        if (failure_.empty()) failure_ = what;
    }
    void wait(Duration span) {
        for (const Duration end = world_.now() + span; world_.now() < end;) {
            world_.run_for(std::min<Duration>(500ms, end - world_.now()));
            for (RecoveryNode& node : nodes_) node.supervise();
        }
    }
    void wait_up_to(uint64_t ms) {
        wait(std::chrono::milliseconds(static_cast<int64_t>(random_.between(1, ms))));
    }
    void start_all() {
        for (RecoveryNode& node : nodes_) node.start();
        // A broker that has yet to hear of the recovery serves too, so one look is not enough.
        int calm_seconds = 0;
        for (int i = 0; i < 120 && calm_seconds < 8; ++i) {
            wait(1s);
            readmit_survivor();
            const bool all_serve = std::ranges::all_of(nodes_, &RecoveryNode::is_serving);
            calm_seconds = all_serve ? calm_seconds + 1 : 0;
        }
        if (calm_seconds < 8) violate("liveness: not all nodes serve after a recovery");
    }

    // What clients do.

    Task<Status> with_client(Action action, std::string topic) {
        client::Client client(laptop_.ports(0),
                              {{"node-4", 9092}, {"node-5", 9092}, {"node-6", 9092}});
        const Status done = co_await (this->*action)(client, std::move(topic));
        co_await client.close();
        co_return done;
    }
    bool perform(Action action, const std::string& topic) {
        return sim::run(world_, laptop_.runtime(0), with_client(action, topic)).has_value();
    }
    [[nodiscard]] Instant deadline() const { return laptop_.runtime(0).now() + 3s; }
    template <class Request>
    Task<Result<typename Request::Response>> call(client::Client& client, Request request) {
        CO_TRY(client::Connection * connection, co_await client.any(deadline()));
        co_return co_await connection->call(std::move(request), deadline());
    }
    std::vector<int32_t> draw_replicas(const std::string& topic) {
        std::vector<int32_t> replicas{4, 5, 6};
        std::swap(replicas[0], replicas[random_.below(3)]);
        replicas.resize(random_.between(1, 3));
        world_.note(fmt::format("operator: assigns {} to {}", topic, replicas));
        return replicas;
    }
    Task<Status> create(client::Client& client, std::string topic) {
        protocol::CreateTopicsRequest request;
        request.topics.push_back(
            {topic, -1, -1, {{0, draw_replicas(topic)}}, {{"retention.ms", "1000"}}});
        CO_TRY(const auto response, co_await call(client, std::move(request)));
        if (response.topics.at(0).error_code != 0) co_return fail(ErrorCode::invalid_request);
        topics_[topic] = {};
        co_return Status();
    }
    Task<Status> lift_retention(client::Client& client, std::string topic) {
        protocol::IncrementalAlterConfigsRequest request;
        request.resources.push_back({2, topic, {{"retention.ms", 0, "-1"}}});
        CO_TRY(const auto response, co_await call(client, std::move(request)));
        if (response.responses.at(0).error_code != 0) co_return fail(ErrorCode::invalid_request);
        topics_.at(topic).keeps_records = true;
        co_return Status();
    }
    Task<Status> produce(client::Client& client, std::string topic) {
        KnownTopic& known = topics_.at(topic);
        CO_TRY_STATUS(co_await client.topic(topic, false, deadline()));
        if (!known.keeps_records) CO_TRY_STATUS(co_await lift_retention(client, topic));
        const std::string value = fmt::format("<record {}>", ++serial_);
        client::Producer producer(client, {.request_timeout = 2s});
        std::vector<client::RecordToSend> records{{.value = value}};
        CO_TRY(const Offset offset, co_await producer.append(topic, 0, records, deadline()));
        world_.note(fmt::format("operator: {} is in {} at {}", value, topic, offset.value()));
        if (known.is_whole && offset <= known.last_offset)
            violate(
                fmt::format("durability: offset {} of {} is used twice", offset.value(), topic));
        known.last_offset = offset;
        known.records.push_back(value);
        co_return Status();
    }
    Task<Status> reassign(client::Client& client, std::string topic) {
        client::Administration administration(client);
        std::vector<client::PartitionReplicas> moves{{topic, 0, draw_replicas(topic)}};
        co_return co_await administration.reassign(std::move(moves), deadline());
    }
    Task<Status> remove(client::Client& client, std::string topic) {
        topics_.erase(topic);
        protocol::DeleteTopicsRequest request;
        request.topics.emplace_back().name = topic;
        CO_TRY_STATUS(co_await call(client, std::move(request)));
        co_return Status();
    }

    void work() {
        constexpr std::array<Action, 8> kActions = {&RecoveryRun::produce,  &RecoveryRun::produce,
                                                    &RecoveryRun::produce,  &RecoveryRun::produce,
                                                    &RecoveryRun::produce,  &RecoveryRun::reassign,
                                                    &RecoveryRun::reassign, &RecoveryRun::remove};
        for (uint64_t steps = random_.between(4, 16); steps > 0; --steps) {
            if (topics_.empty() || random_.below(5) == 0) {
                perform(&RecoveryRun::create, fmt::format("topic{}", ++serial_));
            } else if (random_.below(5) == 0) {
                for (RecoveryNode& node : nodes_) node.start();
                nodes_[random_.below(kNodes)].kill();
            } else {
                const auto index = static_cast<int64_t>(random_.below(topics_.size()));
                const std::string topic = std::next(topics_.begin(), index)->first;
                perform(kActions.at(random_.below(kActions.size())), topic);
            }
            wait_up_to(600);
        }
    }

    // What the operator does.

    void lose_and_recover_quorum() {
        const uint64_t way = random_.below(4);
        survivor_.reset();
        world_.note(fmt::format("operator: loses the quorum in way {}", way));
        for (size_t i = 0; i < kControllers; ++i)
            nodes_[i].put_disk(way == 0 ? DiskCopy() : old_disks_.at(i));
        for (size_t i = kControllers; i < kNodes; ++i) {
            if (random_.below(4) == 0) nodes_[i].cut_power();
        }
        if (way == 0) return recover_from_brokers();
        for (auto& [name, topic] : topics_) topic.is_whole = false;
        if (way == 1) return recover_with_overrides();
        if (way == 2) start_old_disks();
        for (size_t i = 0; i < kControllers; ++i) run_command(nodes_[i], {});
    }
    /// Each restart takes them to an epoch that the brokers may know with other records.
    void start_old_disks() {
        for (uint64_t restarts = random_.between(1, 4); restarts > 0; --restarts) {
            for (RecoveryNode& node : nodes_) node.start();
            wait_up_to(6000);
            for (size_t i = 0; i < kControllers; ++i) nodes_[i].kill();
        }
    }
    void recover_from_brokers() {
        wait(100ms);
        node::RecoveryOptions options;
        for (size_t i = kControllers; i < kNodes; ++i) {
            options.sources.push_back(fmt::format("/copy{}", i));
            nodes_[0].put_disk(nodes_[i].copy_disk(), options.sources.back());
        }
        run_command(nodes_[0], options);
        for (size_t i = 1; i < kControllers; ++i) run_command(nodes_[i], {});
    }
    void recover_with_overrides() {
        const size_t survivor = random_.below(kControllers);
        survivor_ = survivor;
        std::ignore = nodes_[survivor].take_recovery_advice();
        for (size_t i = 0; i < kControllers; ++i) {
            if (i == survivor) continue;
            nodes_[i].put_disk({*old_disks_.at(i).find("meta.properties")});
            nodes_[i].set("ottla.allow.new.cluster", "false");
            nodes_[i].set("ottla.votes.without.log", "true");
        }
    }
    /// If it failed before the replacements had caught up, they have elected one of themselves.
    void readmit_survivor() {
        if (!survivor_ || !nodes_[*survivor_].take_recovery_advice()) return;
        run_command(nodes_[*survivor_], {});
        nodes_[*survivor_].start();
    }
    void run_command(RecoveryNode& node, node::RecoveryOptions options) {
        options.voters = kVoterList;
        while (random_.below(2) == 0) (void)node.recover(options, random_.between(1, 400));
        const Status done = node.recover(options).value_or(fail(ErrorCode::cancelled));
        if (!done) violate("liveness: quorum recover fails: " + done.error().detail);
    }
    void interrupt_starts() {
        for (uint64_t cuts = random_.below(8); cuts > 0; --cuts) {
            for (RecoveryNode& node : nodes_) node.start();
            wait_up_to(random_.below(2) == 0 ? 200 : 3000);
            nodes_[random_.below(kNodes)].cut_power();
        }
    }

    void check_writes() {
        // Each broker loses one request on its connection to a controller whose power was cut.
        bool is_created = false;
        for (int attempt = 0; attempt < 4 && !is_created; ++attempt)
            is_created = perform(&RecoveryRun::create, fmt::format("topic{}", ++serial_));
        if (!is_created) violate("liveness: no topic can be created");
        wait(100ms);
        for (const auto& [name, topic] : topics_) {
            if (!perform(&RecoveryRun::produce, name) && topic.is_whole)
                violate(fmt::format("liveness: {} takes no record after a recovery", name));
        }
    }
    /// A clean stop moves all records from the journals to the segments.
    void check_disks() {
        wait(8s);
        std::string live;
        std::string set_aside;
        for (size_t i = kControllers; i < kNodes; ++i) {
            nodes_[i].stop();
            for (int seconds = 0; seconds < 30 && nodes_[i].is_running(); ++seconds) wait(1s);
            for (const auto& [path, content] : nodes_[i].copy_disk()) {
                if (!path.ends_with(".log") || path.contains("-delete/")) continue;
                (path.contains("-stray/") ? set_aside : live) += content;
            }
        }
        for (const auto& [name, topic] : topics_) {
            for (const std::string& record : topic.records) {
                if (live.contains(record) || (!topic.is_whole && set_aside.contains(record)))
                    continue;
                violate(fmt::format("deletion: {} of {} is gone without a decision", record, name));
            }
        }
        start_all();
    }

    std::string bug_;
    World world_;
    Random random_;
    Process& laptop_;
    std::deque<RecoveryNode> nodes_;
    std::array<DiskCopy, kControllers> old_disks_;
    std::map<std::string, KnownTopic> topics_;
    /// Of a recovery with overrides.
    std::optional<size_t> survivor_;
    uint64_t serial_ = 0;
    std::string failure_;
};

}  // namespace

ScenarioOutcome run_recovery_scenario(const ScenarioOptions& options) {
    return RecoveryRun(options).run();
}

}  // namespace ottla::sim
