// SPDX-License-Identifier: Apache-2.0
// The scenario `fencing` holds the invariant that a healthy, reachable broker is never fenced.
//
// Nodes are 1 to 150 ms apart, sometimes with SASL between them and with timeouts from the seed. One of the brokers
// sends heartbeats at Kafka's pace, and a client writes throughout. In each round connections are reset, or something
// happens to the active controller, while DNS lookups may be slow or fail. Only the broker of a node that is itself
// paused, killed or cut off may be fenced; one that is killed has to be.
#include <fmt/format.h>

#include <array>
#include <set>

#include "client/producer.h"
#include "protocol/create_topics.h"
#include "protocol/metadata_frame.h"
#include "records/batch.h"
#include "records/records.h"
#include "tests/sim/cluster_scenario.h"
#include "tests/sim/kafka_paced_broker.h"
#include "tests/sim/network_mood.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr int32_t kKafkaBroker = 100;
constexpr const char* kTopic = "written";
constexpr const char* kPassword = "secret";
/// A session timeout, a lost response and an election.
constexpr Duration kWriteTimeout = 30s;
constexpr Duration kRecoveryTimeout = 60s;

/// Creates a topic with a leader on each of Ottla's brokers, and writes to its partitions in turn with acks=all.
class Writer final : public WorkloadClient {
public:
    Writer(ClusterWorld& world, Process& process, uint64_t& written)
        : WorkloadClient(world, process),
          producer_(client_, {.request_timeout = 2s}),
          written_(written) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        while (goes_on()) {
            const Status created = co_await create();
            if (created) break;
            co_await back_off();
        }
        for (; goes_on(); ++written_) {
            const auto index = static_cast<int32_t>(written_ % world_.brokers().size());
            auto appending = producer_.append(kTopic, index, {{.key = {}, .value = "a"}},
                                              runtime_.now() + kWriteTimeout);
            const auto stored = co_await std::move(appending);
            if (!stored) {
                world_.history.fail(fmt::format("availability: {}-{} takes no record: {}", kTopic,
                                                index, stored.error().detail));
            }
            (void)co_await runtime_.sleep_for(200ms);
        }
    }

    Task<Status> create() {
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 5000;
        auto& topic = request.topics.emplace_back();
        topic.name = kTopic;
        topic.num_partitions = -1;
        topic.replication_factor = -1;
        const auto brokers = world_.brokers();
        for (size_t first = 0; first < brokers.size(); ++first) {
            auto& partition = topic.assignments.emplace_back();
            partition.partition_index = static_cast<int32_t>(first);
            for (size_t i = 0; i < 3; ++i) {
                partition.broker_ids.push_back(brokers[(first + i) % brokers.size()]->id);
            }
        }
        CO_TRY(const auto response, co_await ask(std::move(request), 5s));
        co_return check_created(response.topics.at(0).error_code);
    }

    client::Producer producer_;
    uint64_t& written_;
};

bool draws_sasl(uint64_t seed) { return Random(seed).fork(hash_of("sasl")).below(2) == 0; }

ClusterOptions options_of(const ScenarioOptions& scenario) {
    Random random = Random(scenario.seed).fork(hash_of("layout"));
    ClusterLayout layout{.nodes = 3, .controllers = 3};
    layout.nodes += static_cast<uint32_t>(random.below(3));
    if (random.below(4) == 0) {
        layout.only_controllers = layout.controllers;
        layout.nodes = layout.controllers + 3;
    }
    ClusterOptions options{.seed = scenario.seed, .layout = layout, .verbose = scenario.verbose};
    options.wrong_settings = draw_timeouts(Random(scenario.seed).fork(hash_of("timeouts")));
    if (!draws_sasl(scenario.seed)) return options;
    options.wrong_settings.insert(
        options.wrong_settings.end(),
        {{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
         {"sasl.enabled.mechanisms", "PLAIN"},
         {"sasl.mechanism.controller.protocol", "PLAIN"},
         {"listener.name.controller.plain.sasl.jaas.config",
          fmt::format("org.apache.kafka.common.security.plain.PlainLoginModule required "
                      R"(username="node" password="{0}" user_node="{0}";)",
                      kPassword)}});
    return options;
}

class FencingRun {
public:
    explicit FencingRun(const ScenarioOptions& options)
        : cluster_(options_of(options)), random_(cluster_.world.random_for("fencing")) {
        cluster_.on_metadata_committed = [this](const BatchView& batch) { observe(batch); };
    }

    ScenarioOutcome run() {
        start();
        const uint64_t rounds = random_.between(3, 8);
        for (uint64_t i = 0; i < rounds && cluster_.goes_on(); ++i) {
            maybe_disturb_lookups(cluster_);
            maybe_disturb_lookups(cluster_);
            wait(draw_ms(0, 6'000));
            strike();
            wait(draw_ms(3'000, 10'000));
            recover();
        }
        return outcome_of(cluster_);
    }

private:
    Duration draw_ms(uint64_t low, uint64_t high) {
        return std::chrono::milliseconds(static_cast<int64_t>(random_.between(low, high)));
    }
    Network& network() { return cluster_.world.network(); }
    void note(const std::string& what) { cluster_.world.note("fault: " + what); }

    void wait(Duration span) {
        cluster_.world.schedule_in(span, EventKind::control,
                                   [] {});  // Else an idle world skips it.
        cluster_.run_for(span);
    }
    template <class Condition>
    void wait_until(Condition holds, Duration timeout, std::string_view what) {
        const Duration end = cluster_.world.now() + timeout;
        while (cluster_.goes_on() && !holds()) {
            if (cluster_.world.now() >= end)
                cluster_.history.fail(fmt::format("liveness: {}", what));
            wait(20ms);
        }
    }

    void start() {
        for (const auto& [name, value] : cluster_.options.wrong_settings) {
            cluster_.world.note(fmt::format("broker setting {}={}", name, value));
            has_session_timeout_ = has_session_timeout_ || name == "broker.session.timeout.ms";
        }
        Process& kafka = cluster_.world.add_machine("kafka").add_process("kafka", 1);
        std::vector<std::string> hosts{"kafka"};
        std::vector<Endpoint> controllers;
        for (const auto& node : cluster_.nodes) {
            hosts.push_back(node->host);
            if (!cluster_.options.layout.is_controller(node->id)) continue;
            controllers.push_back({.host = node->host, .port = kControllerPort});
        }
        draw_distances(hosts);
        cluster_.start_brokers();
        start_kafka_paced_broker(kafka, kKafkaBroker, "4L6g3nShT-eMCtK--X86sw", controllers,
                                 draws_sasl(cluster_.options.seed) ? kPassword : "");
        ++cluster_.clients_running;
        cluster_.world.add_machine("writer").add_process("writer", 1).start([this](Process& own) {
            return std::make_unique<Writer>(cluster_, own, written_);
        });
        recover();
    }

    /// All nodes are equally far apart, or each pair has a round trip of its own.
    void draw_distances(const std::vector<std::string>& hosts) {
        constexpr std::array<uint64_t, 4> kLongest = {2, 20, 70, 150};
        const uint64_t longest = kLongest.at(random_.below(kLongest.size()));
        const bool is_uniform = random_.below(2) == 0;
        for (size_t i = 0; i < hosts.size(); ++i) {
            for (size_t j = 0; j < i; ++j) {
                const Duration trip = draw_ms(is_uniform ? longest : 1, longest);
                network().set_distance(hosts[i], hosts[j], trip / 2);
                network().set_distance(hosts[j], hosts[i], trip / 2);
                cluster_.world.note(fmt::format("round trip between {} and {}: {} ms", hosts[i],
                                                hosts[j], trip / 1ms));
            }
        }
    }

    void observe(const BatchView& batch) {
        if (batch.is_control()) return;
        RecordIterator records(batch, batch.payload());
        for (Record record; records.next(record);) {
            const auto read = protocol::decode_metadata_record(Buffer::copy_of(*record.value));
            const auto* const change =
                read ? std::get_if<protocol::BrokerRegistrationChangeRecord>(&read->record)
                     : nullptr;
            if (change == nullptr || change->fenced == 0) continue;
            if (change->fenced < 0) {
                live_.insert(change->broker_id);
                continue;
            }
            live_.erase(change->broker_id);
            if (change->broker_id == unhealthy_) continue;
            cluster_.history.fail(
                fmt::format("broker {} is healthy and reachable, and was fenced (invariant 8)",
                            change->broker_id));
        }
    }

    BrokerNode& active_controller() {
        return *cluster_.nodes.at(static_cast<size_t>(cluster_.quorum_leader.value() - 1));
    }

    void strike() {
        constexpr std::array kFaults = {
            &FencingRun::reset_connections,  &FencingRun::reset_connections,
            &FencingRun::slow_down_fsync,    &FencingRun::slow_down_fsync,
            &FencingRun::pause_controller,   &FencingRun::starve_controller,
            &FencingRun::cut_off_controller, &FencingRun::end_controller,
            &FencingRun::pause_any_node};
        if (cluster_.goes_on()) (this->*kFaults.at(random_.below(kFaults.size())))();
    }

    /// Of one node or of all; sometimes again while they are being replaced.
    void reset_connections() {
        const uint64_t which = random_.below(cluster_.nodes.size() + 1);
        const std::string host = which == 0 ? "" : cluster_.nodes.at(which - 1)->host;
        for (uint64_t left = random_.between(1, 2); left > 0; --left) {
            note(fmt::format("the connections of '{}' are reset", host));
            network().reset_connections(host);
            wait(draw_ms(0, 600));
        }
    }

    /// On the active controller or on all, while there is something to write; below ottla.disk.timeout.ms.
    void slow_down_fsync() {
        const bool is_everywhere = random_.below(3) == 0;
        const Duration delay = draw_ms(300, 1'800);
        note(fmt::format("metadata I/O takes {} ms longer", delay / 1ms));
        for (const auto& node : cluster_.nodes) {
            if (!is_everywhere && node.get() != &active_controller()) continue;
            node->machine.disk().faults.slow_under = "/data/kafka/__cluster_metadata-0";
            node->machine.disk().faults.slow_by = delay;
        }
        const std::string host = fmt::format("admin-{}", ++admins_);
        Process& admin = cluster_.world.add_machine(host).add_process(host, 1);
        admin.start();
        admin.runtime(0).spawn(create_topic(admin.ports(0), host));
        wait(draw_ms(500, 2'000));
        for (const auto& node : cluster_.nodes) node->machine.disk().faults.slow_under.clear();
    }

    Task<> create_topic(Ports ports, std::string name) {
        const Instant deadline = ports.runtime.now() + 5s;
        auto opening =
            client::Connection::open(ports, cluster_.bootstrap(name).front(), {}, deadline);
        const auto connection = co_await std::move(opening);
        if (!connection) co_return;
        protocol::CreateTopicsRequest request;
        request.topics.push_back({name, -1, -1, {{0, {cluster_.brokers().front()->id}}}});
        (void)co_await (*connection)->call(std::move(request), deadline);
        co_await (*connection)->close();
    }

    /// A configured session timeout covers every pause here.
    void pause(BrokerNode& node, Duration length) {
        if (!has_session_timeout_) unhealthy_ = node.id;
        node.process.pause();
        wait(length);
        node.process.resume();
    }

    void pause_controller() {
        note(active_controller().host + " is paused");
        pause(active_controller(), draw_ms(100, 3'000));
    }

    void pause_any_node() {
        BrokerNode& node = *cluster_.nodes.at(random_.below(cluster_.nodes.size()));
        note(node.host + " is paused");
        pause(node, draw_ms(100, 3'000));
    }

    void starve_controller() {
        BrokerNode& node = active_controller();
        note(node.host + " is starved of CPU");
        for (uint64_t left = random_.between(5, 20); left > 0; --left) {
            pause(node, draw_ms(50, 450));
            wait(draw_ms(1, 20));
        }
    }

    /// From the other controllers, or from everybody.
    void cut_off_controller() {
        const BrokerNode& node = active_controller();
        const bool is_total = random_.below(2) == 0;
        note(fmt::format("{} is cut off from {}", node.host, is_total ? "all" : "the controllers"));
        unhealthy_ = node.id;
        std::vector<std::string> others;
        if (is_total) others.emplace_back("kafka");
        for (const auto& other : cluster_.nodes) {
            const bool is_cut = is_total || cluster_.options.layout.is_controller(other->id);
            if (other.get() != &node && is_cut) others.push_back(other->host);
        }
        for (const std::string& other : others) network().block_both(node.host, other);
        wait(draw_ms(100, 3'000));
        for (const std::string& other : others) {
            network().unblock(node.host, other);
            network().unblock(other, node.host);
        }
    }

    void end_controller() {
        BrokerNode& node = active_controller();
        note(node.host + " is killed");
        unhealthy_ = node.id;
        node.process.kill();
        wait_until([&] { return !live_.contains(node.id); }, 25s, "a dead broker is not fenced");
    }

    /// Ends all faults, and waits until every broker is live and records are written.
    void recover() {
        network().heal_all();
        for (const auto& node : cluster_.nodes) {
            if (!node->process.is_running()) node->start();
        }
        const auto all_live = [this] {
            const auto serves = [](const auto& node) { return node->is_serving(); };
            return std::ranges::all_of(cluster_.nodes, serves) &&
                   live_.size() == cluster_.brokers().size() + 1;
        };
        wait_until(all_live, kRecoveryTimeout, "not all brokers are live after the faults ended");
        // A lookup that began before the faults ended still takes its time.
        const Duration settled = cluster_.world.now() + (unhealthy_ == 0 ? 1s : 12s);
        const uint64_t goal = written_ + cluster_.brokers().size();
        const auto is_calm = [&] { return written_ >= goal && cluster_.world.now() >= settled; };
        wait_until(is_calm, kRecoveryTimeout, "no records are written after the faults ended");
        unhealthy_ = 0;
    }

    uint64_t written_ = 0;
    std::set<int32_t> live_;
    /// The one broker that may be fenced now; 0: none.
    int32_t unhealthy_ = 0;
    bool has_session_timeout_ = false;
    int admins_ = 0;
    ClusterWorld cluster_;
    Random random_;
};

}  // namespace

ScenarioOutcome run_fencing_scenario(const ScenarioOptions& options) {
    return FencingRun(options).run();
}

}  // namespace ottla::sim
