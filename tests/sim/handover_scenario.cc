// SPDX-License-Identifier: Apache-2.0
// The scenario `handover` holds invariant 17: a planned change of leader loses no record with acks=1, and none that the
// leader had received with acks=0.
//
// The brokers are far from each other, so a leader is always ahead of its followers. A producer with acks=1 writes to each
// partition throughout, and a burst with acks=0 arrives just before each action. No broker fails. At the end, every
// acknowledged record has to be at its offset, and every record of a burst has to be there.
//
// It also holds invariant 18: a broker that returns at a new address leads nothing until DNS caches have dropped the old one.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/administration.h"
#include "client/consumer.h"
#include "client/producer.h"
#include "metadata/new_addresses.h"
#include "metadata/slow_disks.h"
#include "tests/sim/bugs.h"
#include "tests/sim/cluster_scenario.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* kMovedTopic = "moved";
constexpr int32_t kMovedPartitions = 4;
constexpr Duration kDnsCacheTime = 12s;

/// What the clients have been promised.
struct Promises {
    bool is_writing = true;
    int writers = 0;
    std::map<std::pair<int32_t, Offset>, std::string> acknowledged;
    std::set<std::string> received;
    /// For each partition, when a record was last acknowledged.
    std::array<Duration, kMovedPartitions> last_write{};
    Duration longest_write{};
};

void report_loss(ClusterWorld& cluster, std::string_view record) {
    cluster.history.fail(
        fmt::format("a planned change of leader lost the record {} (invariant 17)", record));
}

class Acks1Writer final : public WorkloadClient {
public:
    Acks1Writer(ClusterWorld& world, Process& process, int32_t partition, Promises& promises)
        : WorkloadClient(world, process),
          producer_(client_, {.request_timeout = 10s, .acks = 1}),
          promises_(promises) {
        ++promises_.writers;
        runtime_.spawn(run(partition));
    }

private:
    Task<> run(int32_t partition) {
        for (int count = 0; goes_on() && promises_.is_writing; ++count) {
            const Duration began = world_.world.now();
            const std::string value = fmt::format("acks=1 {}/{}", partition, count);
            std::vector<client::RecordToSend> records{{.key = {}, .value = value}};
            auto appending =
                producer_.append(kMovedTopic, partition, std::move(records), runtime_.now() + 20s);
            const Result<Offset> offset = co_await std::move(appending);
            if (!offset) {
                world_.history.fail(fmt::format("liveness: partition {} takes no record: {}",
                                                partition, name_of(offset.error().code)));
                break;
            }
            const auto [known, is_new] =
                promises_.acknowledged.try_emplace({partition, *offset}, value);
            if (!is_new) report_loss(world_, known->second);
            promises_.last_write.at(static_cast<size_t>(partition)) = world_.world.now();
            promises_.longest_write = std::max(promises_.longest_write, world_.world.now() - began);
            (void)co_await runtime_.sleep_for(15ms);
        }
        --promises_.writers;
    }

    client::Producer producer_;
    Promises& promises_;
};

/// Does one job at a time for the scenario.
class MoveOperator final : public WorkloadClient {
public:
    using Job = std::function<Task<Status>(MoveOperator&)>;
    struct Jobs {
        Job next;
        std::optional<Status> result;
    };

    MoveOperator(ClusterWorld& world, Process& process, Jobs& jobs, Promises& promises)
        : WorkloadClient(world, process),
          administration_(client_),
          producer_(client_, {.acks = 0}),
          promises_(promises) {
        runtime_.spawn(run(jobs));
    }

    Task<Status> create() {
        protocol::CreateTopicsRequest request;
        request.topics.push_back({kMovedTopic, kMovedPartitions, 3});
        CO_TRY(const auto response, co_await ask(std::move(request), 10s));
        co_return check_created(response.topics.at(0).error_code);
    }

    /// Returns when the leaders have received it.
    Task<Status> send_burst() {
        client_.forget(kMovedTopic);
        for (int32_t i = 0; i < 3 * kMovedPartitions; ++i) {
            const std::string value = fmt::format("acks=0 {}", promises_.received.size());
            std::vector<client::RecordToSend> records{{.key = {}, .value = value}};
            auto appending =
                producer_.append(kMovedTopic, i % kMovedPartitions, std::move(records), limit());
            const Result<Offset> sent = co_await std::move(appending);
            if (!sent) co_return std::unexpected(sent.error());
            promises_.received.insert(value);
        }
        co_return co_await runtime_.sleep_for(2ms);
    }

    Task<Status> reassign(client::PartitionReplicas wanted) {
        co_return co_await administration_.reassign(std::vector(1, wanted), limit());
    }

    Task<Status> elect(client::PartitionReplicas wanted) {
        CO_TRY(const auto results, co_await administration_.elect(client::ElectionType::preferred,
                                                                  std::vector(1, wanted), limit()));
        if (results.empty() || results.front().error == ErrorCode::none) co_return Status();
        co_return fail(results.front().error);
    }

    Task<Status> read_all() {
        client_.forget(kMovedTopic);
        client::Consumer consumer(client_, kMovedTopic);
        CO_TRY_STATUS(co_await consumer.start(client::StartAt::earliest, limit()));
        auto acknowledged = promises_.acknowledged;
        std::set<std::string> received = promises_.received;
        const Instant end = limit();
        while (runtime_.now() < end && (!acknowledged.empty() || !received.empty())) {
            CO_TRY(const auto records, co_await consumer.poll(500ms));
            for (const client::ConsumedRecord& record : records) {
                received.erase(record.value.value_or(""));
                const auto known = acknowledged.find({record.partition, record.offset});
                if (known != acknowledged.end() && known->second == record.value)
                    acknowledged.erase(known);
            }
        }
        if (!acknowledged.empty()) report_loss(world_, acknowledged.begin()->second);
        if (!received.empty()) report_loss(world_, *received.begin());
        co_return Status();
    }

private:
    [[nodiscard]] Instant limit() const { return runtime_.now() + 30s; }

    Task<> run(Jobs& jobs) {
        while (goes_on()) {
            if (const Job job = std::exchange(jobs.next, nullptr))
                jobs.result = co_await job(*this);
            (void)co_await runtime_.sleep_for(5ms);
        }
    }

    client::Administration administration_;
    client::Producer producer_;
    Promises& promises_;
};

class HandoverRun {
public:
    explicit HandoverRun(const ScenarioOptions& options)
        : random_(Random(options.seed).fork(hash_of("handover"))),
          returns_leaders_(random_.below(3) == 0),
          cluster_(cluster_options(options)) {}

    ScenarioOutcome run() {
        constexpr std::array kActions = {
            &HandoverRun::restart,           &HandoverRun::restart,       &HandoverRun::elect,
            &HandoverRun::move_leader,       &HandoverRun::slow_disk,     &HandoverRun::fill_disk,
            &HandoverRun::cut_off_successor, &HandoverRun::change_address};
        start();
        for (int round = 0; round < 4 && cluster_.goes_on(); ++round) {
            promises_.longest_write = {};
            (this->*kActions.at(random_.below(kActions.size())))();
            settle();
            cluster_.world.note(
                fmt::format("the longest write took {} ms", promises_.longest_write / 1ms));
        }
        promises_.is_writing = false;
        wait_until([this] { return promises_.writers == 0; }, "the producers do not end");
        expect(perform(&MoveOperator::read_all), "reading");
        return outcome_of(cluster_);
    }

private:
    ClusterOptions cluster_options(const ScenarioOptions& scenario) {
        ClusterLayout layout{.nodes = 4, .controllers = 3};
        if (random_.below(2) == 0) {
            layout.only_controllers = layout.controllers;
            layout.nodes += layout.controllers;
        }
        ClusterOptions options{
            .seed = scenario.seed, .layout = layout, .verbose = scenario.verbose};
        set_bug(options.bugs, scenario.bug);
        options.bugs.small_metadata_batches = random_.below(2) == 0;
        options.wrong_settings = {
            {"min.insync.replicas", std::to_string(random_.between(1, 2))},
            {"auto.leader.rebalance.enable", returns_leaders_ ? "true" : "false"},
            {"ottla.address.change.delay.ms", std::to_string(kDnsCacheTime / 1ms)},
            {"ottla.balancer.mode", "off"},
            {"log.dirs", "/data/kafka"},
            {"ottla.durability", "power"},
            {"ottla.memory.bytes", "67108864"},
            {"queued.max.request.bytes", "-1"},
            {"replica.lag.time.max.ms", "30000"},
            {"replica.fetch.max.bytes", "1048576"},
            {"replica.fetch.response.max.bytes", "10485760"},
            {"fetch.max.bytes", "10485760"}};
        return options;
    }

    void wait(Duration span) {
        cluster_.world.schedule_in(span, EventKind::control, [] {});
        cluster_.run_for(span);
    }
    template <class Condition>
    void wait_until(Condition holds, std::string_view what) {
        const Duration end = cluster_.world.now() + 120s;
        while (cluster_.goes_on() && !holds()) {
            if (cluster_.world.now() >= end)
                cluster_.history.fail(fmt::format("liveness: {}", what));
            wait(2ms);
        }
    }
    void begin(MoveOperator::Job job) { jobs_ = {.next = std::move(job), .result = {}}; }
    Status finish() {
        wait_until([this] { return jobs_.result.has_value(); }, "a request has no end");
        return jobs_.result.value_or(Status());
    }
    Status perform(MoveOperator::Job job) {
        begin(std::move(job));
        return finish();
    }
    void expect(const Status& done, std::string_view what) {
        if (!done)
            cluster_.history.fail(fmt::format("{} fails: {}", what, name_of(done.error().code)));
    }

    [[nodiscard]] const metadata::MetadataImage& image() const {
        return cluster_.electable.image();
    }
    [[nodiscard]] const metadata::Partition& partition(int32_t index) const {
        return *image().partition(kMovedTopic, PartitionIndex{index});
    }
    BrokerNode& node(BrokerId id) {
        return *cluster_.nodes.at(static_cast<size_t>(id.value() - 1));
    }
    int32_t draw_partition() { return static_cast<int32_t>(random_.below(kMovedPartitions)); }

    /// The simulated network ignores the address that a listener is bound to.
    void give_address(BrokerNode& broker) {
        const std::string controller = cluster_.options.layout.is_controller(broker.id)
                                           ? fmt::format(",CONTROLLER://{}:9093", broker.host)
                                           : "";
        broker.own_settings = {
            {"listeners", fmt::format("PLAINTEXT://10.9.0.{}:9092{}", ++addresses_, controller)},
            {"advertised.listeners", fmt::format("PLAINTEXT://{}:9092", broker.host)}};
    }

    void start() {
        Network& network = cluster_.world.network();
        network.faults.stall = 0;
        for (const auto& from : cluster_.brokers()) {
            from->machine.disk().faults = kCloudVolume;
            give_address(*from);
            for (const auto& to : cluster_.brokers()) {
                const std::chrono::milliseconds distance(random_.between(2, 40));
                if (from != to) network.set_distance(from->host, to->host, distance);
            }
        }
        cluster_.start_brokers();
        ++cluster_.clients_running;
        add_client("operator", [this](Process& own) {
            return std::make_unique<MoveOperator>(cluster_, own, jobs_, promises_);
        });
        wait_until([this] { return image().live_brokers().size() == 4; },
                   "the cluster does not start");
        wait(1s);
        expect(perform(&MoveOperator::create), "creating the topic");
        if (!cluster_.goes_on()) return;
        for (int32_t index = 0; index < kMovedPartitions; ++index) {
            add_client(fmt::format("writer-{}", index), [this, index](Process& own) {
                return std::make_unique<Acks1Writer>(cluster_, own, index, promises_);
            });
        }
        // Until every disk has a usual speed.
        wait(6s);
    }
    template <class Make>
    void add_client(const std::string& name, Make make) {
        cluster_.world.add_machine(name).add_process(name, 1).start(make);
    }

    void settle() {
        const auto is_calm = [this] {
            for (int32_t index = 0; index < kMovedPartitions; ++index) {
                const metadata::Partition& one = partition(index);
                if (one.replicas.size() != 3 || one.isr.size() != 3) return false;
            }
            return metadata::SlowDisks(image()).empty() && image().live_brokers().size() == 4;
        };
        wait_until(is_calm, "the replicas do not return");
        wait(std::chrono::milliseconds(random_.between(1'500, 4'000)));
    }

    /// A burst could reach a broker that has just lost its leadership, so there is none while leaders move by themselves.
    void send_burst() {
        if (!returns_leaders_) expect(perform(&MoveOperator::send_burst), "a burst");
    }

    void restart() {
        BrokerNode& leader = node(partition(draw_partition()).leader);
        cluster_.world.note("action: restart of " + leader.host);
        send_burst();
        leader.stop();
        leader.start();
        wait_until([&leader] { return leader.is_serving(); }, "a broker does not start");
        if (metadata::has_new_address(image(), BrokerId{leader.id}))
            cluster_.history.fail("a broker at its old address waits for DNS (invariant 18)");
    }

    /// Meanwhile the active controller or a leader restarts, and an operator asks for the preferred leaders.
    void change_address() {
        BrokerNode& moved = node(partition(draw_partition()).leader);
        const BrokerId id{moved.id};
        cluster_.world.note("action: new address of " + moved.host);
        moved.stop();
        give_address(moved);
        moved.start();
        const Duration found = cluster_.world.now() + kDnsCacheTime;
        const auto watch_until = [&](Duration end) {
            while (cluster_.goes_on() && cluster_.world.now() < end) {
                for (int32_t index = 0; index < kMovedPartitions; ++index) {
                    if (partition(index).leader != id) continue;
                    cluster_.history.fail("a broker leads before clients find it (invariant 18)");
                }
                wait(2ms);
            }
        };
        watch_until(cluster_.world.now() + 4s);
        const BrokerId other =
            random_.below(2) == 0 ? cluster_.quorum_leader : partition(draw_partition()).leader;
        if (other != id) {
            node(other).stop();
            node(other).start();
        }
        const client::PartitionReplicas wanted{kMovedTopic, draw_partition(), {}};
        begin([wanted](MoveOperator& one) { return one.elect(wanted); });
        watch_until(found);
        (void)finish();
        wait_until([&] { return !metadata::has_new_address(image(), id); },
                   "a new address stays new");
    }

    /// Makes a follower the preferred replica.
    client::PartitionReplicas prefer_follower(int32_t index) {
        std::vector<int32_t> replicas;
        for (const BrokerId one : partition(index).replicas) replicas.push_back(one.value());
        while (BrokerId{replicas.front()} == partition(index).leader)
            std::ranges::rotate(replicas, replicas.begin() + 1);
        client::PartitionReplicas wanted{kMovedTopic, index, replicas};
        expect(perform([wanted](MoveOperator& one) { return one.reassign(wanted); }),
               "a new order");
        return wanted;
    }

    void elect() {
        const client::PartitionReplicas wanted = prefer_follower(draw_partition());
        cluster_.world.note(fmt::format("action: election of partition {}", wanted.partition));
        send_burst();
        expect(perform([wanted](MoveOperator& one) { return one.elect(wanted); }), "an election");
        if (partition(wanted.partition).leader != BrokerId{wanted.replicas->front()})
            cluster_.history.fail("ElectLeaders has succeeded before the election");
    }

    void move_leader() {
        const int32_t index = draw_partition();
        const BrokerId leader = partition(index).leader;
        client::PartitionReplicas wanted{kMovedTopic, index, std::vector<int32_t>()};
        for (const auto& one : cluster_.brokers()) {
            if (BrokerId{one->id} != leader) wanted.replicas->push_back(one->id);
        }
        cluster_.world.note(fmt::format("action: reassignment of partition {}", index));
        send_burst();
        expect(perform([wanted](MoveOperator& one) { return one.reassign(wanted); }), "a move");
        wait_until([&] { return !partition(index).has_replica(leader); }, "a move has no end");
    }

    void slow_disk() {
        BrokerNode& leader = node(partition(draw_partition()).leader);
        cluster_.world.note("action: slow disk of " + leader.host);
        leader.machine.disk().faults.slow_under = "/data";
        leader.machine.disk().faults.slow_by = std::chrono::milliseconds(random_.between(60, 250));
        wait(4s);
        leader.machine.disk().faults = kCloudVolume;
    }

    void fill_disk() {
        BrokerNode& leader = node(partition(draw_partition()).leader);
        cluster_.world.note("action: full disk of " + leader.host);
        SimDisk& disk = leader.machine.disk();
        disk.set_capacity(disk.capacity() - disk.free_space() + (kDiskReserve / 2));
        wait(4s);
        disk.set_capacity(kEnoughSpace);
    }

    /// The move is dropped and the leader acknowledges again, also under another controller.
    void cut_off_successor() {
        if (cluster_.options.layout.only_controllers == 0 || returns_leaders_) return elect();
        const client::PartitionReplicas wanted = prefer_follower(draw_partition());
        const BrokerId leader = partition(wanted.partition).leader;
        const std::string& successor = node(BrokerId{wanted.replicas->front()}).host;
        cluster_.world.note(fmt::format("action: election of {}, which cannot fetch", successor));
        cluster_.world.network().block_both(node(leader).host, successor);
        wait(500ms);
        begin([wanted](MoveOperator& one) { return one.elect(wanted); });
        if (random_.below(2) == 0) {
            wait(std::chrono::milliseconds(random_.between(200, 1'500)));
            BrokerNode& active = node(cluster_.quorum_leader);
            active.process.kill();
            active.start();
        }
        if (finish() || partition(wanted.partition).leader != leader)
            cluster_.history.fail("a replica without the records was elected (invariant 17)");
        // The request may have been repeated to the next controller.
        wait(4s);
        const Duration last = promises_.last_write.at(static_cast<size_t>(wanted.partition));
        if (cluster_.world.now() - last > 500ms)
            cluster_.history.fail("the leader does not acknowledge again (invariant 17)");
        cluster_.world.network().heal_all();
    }

    Random random_;
    const bool returns_leaders_;
    int addresses_ = 0;
    Promises promises_;
    MoveOperator::Jobs jobs_;
    ClusterWorld cluster_;
};

}  // namespace

ScenarioOutcome run_handover_scenario(const ScenarioOptions& options) {
    return HandoverRun(options).run();
}

}  // namespace ottla::sim
