// SPDX-License-Identifier: Apache-2.0
// The scenario `slow-disk` holds invariant 16: one slow disk does not slow the producers, and slowness costs nothing else.
//
// A producer writes to each partition throughout, on cloud volumes. Each seed tells one story: a disk turns slow, alone or
// with a second one, before a broker dies or stops, or again and again; or something happens that only looks like it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>

#include "client/producer.h"
#include "controller/handovers.h"
#include "metadata/slow_disks.h"
#include "tests/sim/bugs.h"
#include "tests/sim/cluster_scenario.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* kWrittenTopic = "written";
constexpr Duration kMaxFastWriteTime = 35ms;
/// On a slow disk, one after the other: a vote, the new leader, its first record, two changes of the ISR, and a record.
constexpr int kMaxSlowOperations = 40;
constexpr Duration kReturnTime = 60s;

/// What the producers do, and what they have seen.
struct Writes {
    size_t record_bytes = 100;
    Duration pause = 40ms;
    /// An election and several slow commits.
    Duration timeout = 15s;
    uint64_t count = 0;
    /// For each partition, of the writes that began after `timed_from`.
    std::map<int32_t, Duration> longest;
    Duration timed_from{};
};

class SteadyWriter final : public WorkloadClient {
public:
    SteadyWriter(ClusterWorld& world, Process& process, int32_t partition, Writes& writes)
        : WorkloadClient(world, process),
          producer_(client_, {.request_timeout = 10s}),
          writes_(writes) {
        runtime_.spawn(run(partition));
    }

private:
    Task<> run(int32_t partition) {
        while (goes_on()) {
            const Status created = co_await create();
            if (created) break;
            co_await back_off();
        }
        while (goes_on()) {
            const Duration began = world_.world.now();
            std::vector<client::RecordToSend> records{
                {.key = {}, .value = std::string(writes_.record_bytes, 'a')}};
            auto appending = producer_.append(kWrittenTopic, partition, std::move(records),
                                              runtime_.now() + writes_.timeout);
            const auto stored = co_await std::move(appending);
            if (!stored) {
                world_.history.fail(fmt::format("partition {} takes no record: {} (invariant 16)",
                                                partition, name_of(stored.error().code)));
            }
            ++writes_.count;
            Duration& longest = writes_.longest[partition];
            if (began >= writes_.timed_from)
                longest = std::max(longest, world_.world.now() - began);
            (void)co_await runtime_.sleep_for(writes_.pause);
        }
    }

    /// Each broker is the preferred leader of one partition.
    Task<Status> create() {
        const auto brokers = world_.brokers();
        const auto is_live = [this](const auto& node) {
            return world_.electable.image().is_alive(BrokerId{node->id});
        };
        if (!std::ranges::all_of(brokers, is_live)) co_return fail(ErrorCode::broker_not_available);
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 5000;
        request.topics.push_back({kWrittenTopic, -1, -1});
        for (size_t first = 0; first < brokers.size(); ++first) {
            auto& partition = request.topics[0].assignments.emplace_back();
            partition.partition_index = static_cast<int32_t>(first);
            for (size_t i = 0; i < 3; ++i)
                partition.broker_ids.push_back(brokers[(first + i) % brokers.size()]->id);
        }
        CO_TRY(const auto response, co_await ask(std::move(request), 5s));
        co_return check_created(response.topics.at(0).error_code);
    }

    client::Producer producer_;
    Writes& writes_;
};

class SlowDiskRun {
public:
    explicit SlowDiskRun(const ScenarioOptions& options)
        : random_(Random(options.seed).fork(hash_of("slow disk"))),
          min_isr_(random_.below(8) == 0 ? 3 : random_.between(1, 2)),
          has_two_disks_(random_.below(3) == 0),
          cluster_(cluster_options(options)) {
        cluster_.on_metadata_committed = [this](const BatchView& /*batch*/) { check_changes(); };
    }

    ScenarioOutcome run() {
        constexpr std::array kStories = {
            &SlowDiskRun::one_slows_down,       &SlowDiskRun::one_slows_down,
            &SlowDiskRun::two_slow_down,        &SlowDiskRun::another_dies,
            &SlowDiskRun::another_dies,         &SlowDiskRun::another_stops,
            &SlowDiskRun::one_keeps_changing,   &SlowDiskRun::all_slow_down,
            &SlowDiskRun::one_is_overloaded,    &SlowDiskRun::one_is_always_slow,
            &SlowDiskRun::controller_slows_down};
        for (const auto& node : cluster_.nodes) node->machine.disk().faults = kCloudVolume;
        (this->*kStories.at(random_.below(kStories.size())))();
        for (const auto& node : cluster_.nodes) {
            node->machine.disk().faults = kCloudVolume;
            if (!node->process.is_running()) node->start();
        }
        wait_until([this] { return has_full_isrs(); }, kReturnTime,
                   "a replica does not return after its disk has recovered");
        return outcome_of(cluster_);
    }

private:
    /// What may happen to an ISR now.
    enum class Changes : uint8_t { any, within_limits, none };

    ClusterOptions cluster_options(const ScenarioOptions& scenario) {
        ClusterLayout layout{.nodes = random_.below(3) == 0 ? 5U : 3U, .controllers = 3};
        if (random_.below(4) == 0) {
            layout.only_controllers = layout.controllers;
            layout.nodes += layout.controllers;
        }
        layout.racks = static_cast<uint32_t>(random_.between(1, 3));
        ClusterOptions options{
            .seed = scenario.seed, .layout = layout, .verbose = scenario.verbose};
        set_bug(options.bugs, scenario.bug);
        options.wrong_settings = {
            {"min.insync.replicas", std::to_string(min_isr_)},
            {"log.dirs", has_two_disks_ ? "/data/kafka,/data/second" : "/data/kafka"},
            {"ottla.durability", "power"},
            {"ottla.memory.bytes", "67108864"},
            {"queued.max.request.bytes", "-1"},
            {"replica.lag.time.max.ms", "30000"},
            {"replica.fetch.max.bytes", "1048576"},
            {"replica.fetch.response.max.bytes", "10485760"},
            {"fetch.max.bytes", "10485760"}};
        // A dedicated controller writes nothing else.
        if (layout.only_controllers > 0)
            options.wrong_settings.emplace_back("metadata.max.idle.interval.ms", "200");
        return options;
    }

    void fail(std::string_view what) {
        cluster_.history.fail(fmt::format("{} (invariant 16)", what));
    }
    void wait(Duration span) {
        cluster_.world.schedule_in(span, EventKind::control, [] {});
        cluster_.run_for(span);
        check_changes();
    }
    template <class Condition>
    void wait_until(Condition holds, Duration timeout, std::string_view what) {
        const Duration end = cluster_.world.now() + timeout;
        while (cluster_.goes_on() && !holds()) {
            if (cluster_.world.now() >= end) fail(what);
            wait(20ms);
        }
    }

    [[nodiscard]] const metadata::MetadataImage& image() const {
        return cluster_.electable.image();
    }
    template <class Condition>
    [[nodiscard]] bool all_partitions(Condition holds) const {
        const metadata::TopicPtr topic = image().topic(kWrittenTopic);
        return topic && std::ranges::all_of(topic->partitions,
                                            [&](const auto& one) { return holds(*one.second); });
    }
    [[nodiscard]] bool has_full_isrs() const {
        return all_partitions(
            [](const auto& one) { return one.isr.size() == one.replicas.size(); });
    }
    [[nodiscard]] size_t racks_of(const std::vector<BrokerId>& brokers) const {
        std::set<uint32_t> racks;
        for (const BrokerId id : brokers) racks.insert(cluster_.options.layout.rack_of(id.value()));
        return racks.size();
    }
    [[nodiscard]] bool is_within_limits(const metadata::Partition& partition,
                                        const std::vector<BrokerId>& isr) const {
        return isr.size() >= std::max<size_t>(min_isr_, 2) &&
               racks_of(isr) >= std::min<size_t>(racks_of(partition.replicas), 2);
    }

    void check_changes() {
        const metadata::TopicPtr topic = image().topic(kWrittenTopic);
        const metadata::TopicPtr before = std::exchange(seen_, topic);
        if (!before || before == topic || changes_ == Changes::any) return;
        for (const auto& [index, partition] : topic->partitions) {
            const metadata::Partition& old = *before->partition(index);
            if (index == PartitionIndex{0} && partition->isr.size() < old.isr.size()) ++shrinks_;
            if (changes_ == Changes::none &&
                (partition->isr != old.isr || partition->leader != old.leader))
                fail(
                    "an ISR or a leader changed, although no disk is slower than its load and the "
                    "others");
            // A broker that stops can take a rack with it.
            const bool holds = stopped_ == kNoBroker ? is_within_limits(*partition, partition->isr)
                                                     : partition->isr.size() >= 2;
            if ((!holds && cluster_.world.now() < gives_up_at_) || partition->leader == kNoBroker)
                fail(fmt::format(
                    "a slow disk left partition {} with an ISR of {}, which is below its limits",
                    index.value(), partition->isr.size()));
        }
    }

    /// Until every disk has a usual speed.
    void start(Changes changes) {
        cluster_.world.network().faults.stall = 0;
        cluster_.start_brokers();
        ++cluster_.clients_running;
        for (int32_t index = 0; index < std::ssize(cluster_.brokers()); ++index) {
            const std::string name = fmt::format("writer-{}", index);
            cluster_.world.add_machine(name).add_process(name, 1).start(
                [this, index](Process& own) {
                    return std::make_unique<SteadyWriter>(cluster_, own, index, writes_);
                });
        }
        wait_until([this] { return writes_.count > 100 && has_full_isrs(); }, 120s,
                   "the cluster does not start");
        wait(std::chrono::milliseconds(random_.between(6'000, 7'000)));
        changes_ = changes;
    }

    BrokerNode& broker(size_t index) {
        return *cluster_.brokers()[index % cluster_.brokers().size()];
    }
    void slow_down(BrokerNode& node, Duration by, const char* under = "/data") {
        cluster_.world.note(
            fmt::format("fault: {} of {} takes {} ms longer", under, node.host, by / 1ms));
        node.machine.disk().faults.slow_under = under;
        node.machine.disk().faults.slow_by = by;
    }
    Duration draw_delay() { return std::chrono::milliseconds(random_.between(60, 300)); }

    void one_slows_down() {
        start(Changes::within_limits);
        BrokerNode& node = broker(random_.below(5));
        const BrokerId id{node.id};
        const bool is_second = has_two_disks_ && random_.below(2) == 0;
        const Duration delay = random_.below(4) == 0 ? 700ms : draw_delay();
        slow_down(node, delay, is_second ? "/data/second" : "/data/kafka");
        // The node may have to sync its own metadata log several times.
        wait(2s + 8 * delay);
        const metadata::SlowDisks slow(image());
        if (slow.all().size() != 1 || !slow.has_any_of(id))
            return fail("a slow disk is not marked, or another is");
        const auto is_right = [&](const metadata::Partition& partition) {
            if (!slow.has_replica(partition, id)) return partition.isr.size() == 3;
            std::vector<BrokerId> others = partition.replicas;
            std::erase(others, id);
            const bool stays = !is_within_limits(partition, others);
            return partition.leader != id && partition.in_isr(id) == stays;
        };
        if (!all_partitions(is_right))
            fail("the replicas on a slow disk, or on another one, have the wrong roles");
        if (!is_second && cluster_.quorum_leader == id)
            fail("the active controller stays on a slow disk");
        writes_.timed_from = cluster_.world.now();
        writes_.longest.clear();
        wait(10s);
        for (const auto& [index, longest] : writes_.longest) {
            const auto& partition = *image().partition(kWrittenTopic, PartitionIndex{index});
            const bool needs_slow_disk = slow.has_replica(partition, id) && partition.in_isr(id);
            if (!needs_slow_disk && longest > kMaxFastWriteTime)
                fail(fmt::format("a write took {} ms beside a slow disk", longest / 1ms));
        }
    }

    void two_slow_down() {
        start(Changes::within_limits);
        const size_t first = random_.below(5);
        slow_down(broker(first), draw_delay());
        wait(std::chrono::milliseconds(random_.below(2) * random_.below(3'000)));
        slow_down(broker(first + 1), draw_delay());
        wait(10s);
    }

    /// The producers' timeout is the check: with min ISR 2 they need the slow replica.
    void another_dies() {
        start(Changes::any);
        const size_t first = random_.below(5);
        // On combined nodes the quorum needs the slow voter too, whose vote can take longer than its timeouts.
        const Duration delay = std::chrono::milliseconds(random_.between(60, 800));
        const Duration pause = std::max<Duration>(10s, kMaxSlowOperations * delay);
        writes_.timeout = pause + 5s;
        slow_down(broker(first), delay);
        wait(std::chrono::milliseconds(random_.between(500, 12'000)));
        if (min_isr_ == 3) return;
        broker(first + 1).process.kill();
        wait(pause + 5s);
        if (!all_partitions([](const auto& one) { return one.isr.size() >= 2; }))
            fail("a slow replica does not return when another has failed");
    }

    void another_stops() {
        start(Changes::within_limits);
        const size_t first = random_.below(5);
        const Duration delay = random_.below(2) == 0 ? 700ms : draw_delay();
        // A controller that resigns may have to truncate its metadata log before it learns of the new leaders.
        const bool may_be_late =
            delay == 700ms && cluster_.quorum_leader == BrokerId{broker(first).id};
        slow_down(broker(first), delay);
        writes_.timeout = 45s;
        wait(std::chrono::milliseconds(random_.between(500, 6'000)));
        if (min_isr_ == 3) return;
        stopped_ = BrokerId{broker(first + 1).id};
        if (may_be_late) gives_up_at_ = cluster_.world.now() + controller::kMaxWaitForSlowReplicas;
        broker(first + 1).stop();
        if (cluster_.world.now() < gives_up_at_) gives_up_at_ = Duration::max();
        wait(10s);
    }

    void one_keeps_changing() {
        start(Changes::within_limits);
        for (int round = 0; round < 5; ++round) {
            slow_down(broker(0), draw_delay());
            wait(3s);
            broker(0).machine.disk().faults.slow_under.clear();
            wait(11s);
        }
        if (shrinks_ > 2)
            fail(fmt::format("a disk that keeps changing left an ISR {} times", shrinks_));
    }

    void all_slow_down() {
        start(Changes::none);
        const Duration delay = draw_delay();
        for (const auto& node : cluster_.nodes) {
            slow_down(*node, delay);
            wait(std::chrono::milliseconds(random_.below(20)));
        }
        wait(4s);
        // Shared storage that is overloaded stalls now one broker and now another.
        for (int round = 0; round < 6; ++round) {
            for (const auto& node : cluster_.nodes) node->machine.disk().faults.slow_under.clear();
            slow_down(broker(random_.below(5)), delay);
            wait(std::chrono::milliseconds(random_.between(1'000, 4'000)));
        }
    }

    void one_is_overloaded() {
        broker(random_.below(5)).machine.disk().faults.bytes_per_second =
            random_.between(12, 25) * 1'000'000;
        for (const auto& node : cluster_.nodes) node->machine.disk().faults.per_mebibyte = {};
        start(Changes::none);
        writes_.record_bytes = random_.between(200'000, 900'000);
        writes_.pause = {};
        wait(3s);
        writes_ = {};
    }

    void one_is_always_slow() {
        slow_down(broker(random_.below(5)), std::chrono::milliseconds(random_.between(50, 100)));
        start(Changes::any);
        wait(5s);
        if (!metadata::SlowDisks(image()).empty() || !has_full_isrs())
            fail("a disk that was always slow is marked");
    }

    void controller_slows_down() {
        start(Changes::within_limits);
        const BrokerId active = cluster_.quorum_leader;
        slow_down(*cluster_.nodes.at(static_cast<size_t>(active.value() - 1)), 200ms);
        wait_until([&] { return cluster_.quorum_leader != active; }, 5s,
                   "the active controller stays on a slow disk");
        wait(3s);
    }

    Random random_;
    const size_t min_isr_;
    const bool has_two_disks_;
    Writes writes_;
    Changes changes_ = Changes::any;
    BrokerId stopped_ = kNoBroker;
    /// From this time on, the stopping broker may leave without the slow replica in its place.
    Duration gives_up_at_ = Duration::max();
    metadata::TopicPtr seen_;
    /// Of the first partition.
    int shrinks_ = 0;
    ClusterWorld cluster_;
};

}  // namespace

ScenarioOutcome run_slow_disk_scenario(const ScenarioOptions& options) {
    return SlowDiskRun(options).run();
}

}  // namespace ottla::sim
