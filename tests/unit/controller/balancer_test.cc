// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/balancer.h"

#include <gmock/gmock.h>

#include "base/uuid.h"
#include "controller/balancer/placement.h"
#include "controller/balancer/stored_loads.h"
#include "controller/configs.h"
#include "controller/reassignments.h"
#include "features/followers/move_throttle.h"
#include "metadata/extensions.h"
#include "metadata/slow_disks.h"
#include "tests/unit/controller/controller_fixture.h"

namespace ottla::balancer {
namespace {

using testing::HasSubstr;
using Ids = std::vector<int32_t>;

class BalancerTest : public controller::ControllerTest {
protected:
    /// A broker for each letter, in that rack; '-' for none.
    void start(std::string_view racks, int16_t level = 1) {
        for (const char rack : racks) {
            const auto id = static_cast<int32_t>(epochs.size() + 1);
            auto request = registration(id, 1);
            request.features.push_back({std::string(metadata::kOttlaVersion), 0, level});
            if (rack != '-') request.rack = std::string(1, rack);
            const auto decision =
                controller.register_broker(request, controller::OldIncarnation::is_gone, end);
            apply(decision.records);
            epochs[id] = decision.response.broker_epoch;
            apply(beat(id, epochs[id]).records);
            controller.sessions().heard(BrokerId{id}, BrokerEpoch{epochs[id]}, {.applied = end});
        }
        EXPECT_EQ(set("mode", "full"), "");
        balancer.emplace(controller, now);
    }
    std::string alter(int8_t type,
                      const std::string& resource,
                      const std::string& name,
                      const std::string& value) {
        protocol::IncrementalAlterConfigsRequest request;
        request.resources.push_back({type, resource, {{name, 0, value}}});
        const auto decision = controller::incremental_alter_configs(controller.image(),
                                                                    controller.settings(), request);
        apply(decision.records);
        return decision.response.responses.at(0).error_message.value_or("");
    }
    std::string set(const std::string& name, const std::string& value) {
        return alter(4, "", "ottla.balancer." + name, value);
    }
    void fence(int32_t id, bool is_fenced = true) {
        apply(beat(id, epochs[id], is_fenced).records);
    }
    std::vector<BalancerMove> pass(int seconds) {
        balancer->observe(now);
        now = now + std::chrono::seconds(seconds);
        for (int round = 0; round < 2; ++round) {
            if (balancer->needs_plan(now)) balancer->adopt(make_plan(balancer->plan_input(now)));
            const Balancer::Effects effects = balancer->next(now);
            apply(effects.records);
            std::ranges::copy(effects.handovers, std::back_inserter(handovers));
        }
        return metadata::running_moves(controller.image());
    }
    void join_isr(const BalancerMove& move, BrokerId replica) {
        const metadata::Partition& state = *move.partition_in(controller.image());
        controller::PartitionGoal goal(state, controller::Cause::reassignment);
        goal.isr.push_back(replica);
        apply({*change_partition(controller.view(), *controller.image().topic(move.topic),
                                 move.partition, state, goal)
                    .record});
    }
    size_t settle() {
        size_t count = 0;
        for (auto moves = pass(1000); !moves.empty() && count < 10'000; moves = pass(1)) {
            for (const BalancerMove& move : moves) join_isr(move, move.to);
            count += moves.size();
        }
        return count;
    }
    /// Of a disk of 1000 bytes, with the sizes of the partitions of topic t.
    void report(int32_t broker, int64_t used, const std::vector<int64_t>& sizes = {}) {
        UsageReport usage{.disks = {{controller.image().broker(BrokerId{broker})->log_dirs.front(),
                                     1000, 1000 - used}}};
        for (const int64_t bytes : sizes)
            usage.replicas.push_back({controller.image().topic("t")->id,
                                      static_cast<int32_t>(usage.replicas.size()), bytes});
        balancer->report(BrokerId{broker}, usage);
    }
    Ids replicas(int32_t index) {
        Ids ids;
        for (const BrokerId broker : partition("t", index).replicas) ids.push_back(broker.value());
        return ids;
    }
    std::string blocked(Goal goal) {
        return balancer->status().goals.at(std::to_underlying(goal)).blocked;
    }

    std::map<int32_t, int64_t> epochs;
    std::optional<Balancer> balancer;
    std::vector<controller::HandoverUpdate> handovers;
    Instant now;
};

TEST_F(BalancerTest, ARepairWaitsForItsDelayAndIsCancelledWhenTheReplicaIsBack) {
    start("----");
    create(assigned("t", {{0, {1, 2, 3}}}));
    fence(2);
    EXPECT_TRUE(pass(899).empty());
    balancer.emplace(controller, now);
    EXPECT_TRUE(pass(899).empty()) << "a new controller starts the delay again";
    const BalancerMove move = pass(1).at(0);
    EXPECT_EQ(replicas(0), (Ids{1, 4, 3, 2}));
    balancer.emplace(controller, now);
    fence(2, false);
    EXPECT_EQ(pass(1).size(), 1U);
    join_isr(move, move.from);
    EXPECT_TRUE(pass(1).empty());
    EXPECT_EQ(replicas(0), (Ids{1, 2, 3}));
}

TEST_F(BalancerTest, NoRepairIsAnnouncedThatNoBrokerCanTake) {
    const auto waiting = [this] {
        EXPECT_TRUE(pass(100).empty());
        return balancer->status().goals.at(std::to_underlying(Goal::repair)).waiting;
    };
    start("---");
    create(assigned("t", {{0, {1, 2, 3}}}));
    fence(3);
    EXPECT_EQ(waiting(),
              "the replica of t-0 on broker 3 cannot be replaced: no other broker can take it");
    fence(3, false);
    create(assigned("u", {{0, {1, 3}}}));
    fence(3);
    EXPECT_THAT(waiting(), testing::StartsWith("offline replicas of broker 3 are replaced in"));
    EXPECT_THAT(waiting(), HasSubstr(", but the replica of t-0"));
}

TEST_F(BalancerTest, TheSmallestIsrGoesFirstAndALostTargetIsReplaced) {
    start("-------");
    set("max.moves.per.broker", "1");
    create(assigned("t", {{0, {1, 2, 4}}, {1, {1, 2, 3}}}));
    fence(2);
    fence(3);
    const auto moves = pass(900);
    ASSERT_EQ(moves.size(), 1U);
    EXPECT_EQ(moves[0].partition, PartitionIndex{1});
    fence(moves[0].to.value());
    EXPECT_NE(pass(901).at(0).to, moves[0].to);
    settle();
    for (const int32_t index : {0, 1}) EXPECT_EQ(partition("t", index).isr.size(), 3U);
}

TEST_F(BalancerTest, NothingMovesToABrokerWhileItsDiskIsSlow) {
    start("----", metadata::kSlowDisksLevel);
    create(assigned("t", {{0, {1, 2, 3}}}));
    protocol::ConfigRecord mark{static_cast<int8_t>(metadata::ResourceType::topic),
                                std::string(metadata::kSlowDisksResource),
                                to_string(controller.image().broker(BrokerId{4})->log_dirs.front()),
                                fmt::format("4,{}", epochs[4])};
    apply({mark});
    ASSERT_TRUE(metadata::SlowDisks(controller.image()).has_any_of(BrokerId{4}));
    fence(2);
    EXPECT_EQ(settle(), 0U);
    mark.value.reset();
    apply({mark});
    EXPECT_EQ(settle(), 1U);
    EXPECT_EQ(replicas(0), (Ids{1, 4, 3}));
}

TEST_F(BalancerTest, NothingIsRepairedIntoAnotherRackOrWithHalfOfTheBrokersDown) {
    start("abca");
    create(assigned("t", {{0, {1, 2, 3}}}));
    fence(2);
    EXPECT_EQ(settle(), 0U);
    EXPECT_THAT(blocked(Goal::repair), HasSubstr("in one rack"));
    fence(1);
    EXPECT_EQ(settle(), 0U);
    EXPECT_THAT(blocked(Goal::repair), HasSubstr("half of the brokers"));
}

TEST_F(BalancerTest, ARestartOfTheWholeClusterBlocksNothing) {
    start("---");
    create(assigned("t", {{0, {1, 2, 3}}}));
    fence(1);
    fence(2);
    EXPECT_TRUE(pass(10).empty());
    EXPECT_EQ(blocked(Goal::repair), "");
}

TEST_F(BalancerTest, ReplicasOfFailedDirectoriesAndUnregisteredBrokersAreReplaced) {
    start("-----");
    set("mode", "repair");
    create(assigned("t", {{0, {1, 2, 3}}}));
    fence(2);
    apply(controller.unregister_broker({.broker_id = 2}).records);
    protocol::PartitionChangeRecord lost{
        .partition_id = 0, .topic_id = controller.image().topic("t")->id, .isr = Ids{1}};
    lost.directories = partition("t", 0).directories;
    lost.directories->back() = make_uuid(9, 9);
    apply({lost});
    EXPECT_TRUE(pass(10).empty());
    EXPECT_EQ(settle(), 2U);
    EXPECT_EQ(replicas(0), (Ids{1, 4, 5}));
}

TEST_F(BalancerTest, RacksAreRestoredUnlessItIsOffOrTheTopicIsExcludedOrAnOperatorMovesIt) {
    start("aabc");
    create(assigned("t", {{0, {1, 2}}, {1, {1, 3}}}));
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({"t", {{1, Ids{1, 2}}}});
    apply(controller::alter_partition_reassignments(controller.view(), request).records);
    set("mode", "off");
    EXPECT_EQ(settle(), 0U);
    set("mode", "full");
    set("excluded.topics", "x,t*");
    EXPECT_EQ(settle(), 0U);
    set("excluded.topics", "");
    EXPECT_EQ(pass(1).at(0).goal, Goal::racks);
    settle();
    EXPECT_EQ(replicas(1), (Ids{1, 2, 3}));
}

TEST_F(BalancerTest, AFullDiskGivesTheSmallestReplicaThatIsEnoughAndGetsNothingBack) {
    start("--");
    create(assigned("t", {{0, {1}}, {1, {1}}, {2, {1}}, {3, {2}}, {4, {2}}, {5, {2}}}));
    report(1, 900, {700, 150, 50});
    report(2, 790);
    EXPECT_EQ(settle(), 0U);
    EXPECT_THAT(blocked(Goal::disks), HasSubstr("broker 1"));
    report(2, 0);
    EXPECT_EQ(settle(), 1U);
    EXPECT_EQ(replicas(1), Ids{2});
    report(1, 750, {700, 0, 50});
    EXPECT_EQ(settle(), 0U);
}

TEST_F(BalancerTest, NewBrokersAreFilledWithFewMovesAndThenNothingMoves) {
    start("abc");
    for (int32_t i = 1; i <= 40; ++i)
        create(topic("t" + std::to_string(i), i % 4 == 0 ? 12 : 1, 3));
    start("abc");
    EXPECT_TRUE(pass(299).empty());
    EXPECT_EQ(settle(), 225U);
    const Offset before = end;
    settle();
    EXPECT_EQ(end, before);
}

TEST_F(BalancerTest, AnUnreplicatedPartitionOnADeadBrokerHoldsUpNoOtherGoal) {
    start("----");
    create(assigned("lost", {{0, {4}}}));
    create(assigned("t", {{0, {1}}, {1, {1}}, {2, {1}}}));
    fence(4);
    EXPECT_EQ(pass(301).size(), 2U);
    settle();
    EXPECT_THAT(blocked(Goal::repair), HasSubstr("lost-0 has no leader"));
}

class LoadTest : public BalancerTest {
protected:
    static constexpr int64_t kMb = 1'000'000;

    /// Topics of one partition. Returns how often the replicas or the leader of a loaded one have changed.
    size_t run(int intervals) {
        size_t changes = 0;
        for (int i = 0; i < intervals; ++i) {
            std::map<std::string, std::vector<BrokerId>> before;
            for (const auto& [name, load] : loads) before[name] = partition(name, 0).replicas;
            for (const auto& [broker, epoch] : epochs)
                balancer->report(BrokerId{broker}, report_of(BrokerId{broker}));
            for (auto moves = pass(30); !moves.empty(); moves = pass(0)) {
                for (const BalancerMove& move : moves) join_isr(move, move.to);
                copies += moves.size();
            }
            for (const auto& [name, replicas] : before)
                changes += partition(name, 0).replicas != replicas ? 1U : 0U;
        }
        return changes;
    }
    UsageReport report_of(BrokerId broker) {
        UsageReport usage{.has_traffic = true};
        for (const auto& [name, load] : loads) {
            const Uuid id = controller.image().topic(name)->id;
            const int64_t percent = between(95, 105);
            if (partition(name, 0).has_replica(broker))
                usage.replicas.push_back({id, 0, load[kStored]});
            if (partition(name, 0).leader == broker)
                usage.traffic.push_back({id, 0, load[kWritten] * percent / 100,
                                         (load[kServed] - load[kWritten]) * percent / 100});
        }
        return usage;
    }
    void expect_even(size_t resource) {
        std::map<int32_t, int64_t> totals;
        int64_t total = 0;
        for (const auto& [name, load] : loads) {
            for (const BrokerId broker : partition(name, 0).replicas) {
                const int64_t amount =
                    resource != kServed || partition(name, 0).leader == broker ? load[resource] : 0;
                totals[broker.value()] += amount;
                total += amount;
            }
        }
        for (const auto& [broker, epoch] : epochs)
            EXPECT_LE(std::abs((totals[broker] * std::ssize(epochs)) - total) * 100 / total, 15)
                << "broker " << broker << ", resource " << resource;
    }
    int64_t between(int64_t low, int64_t high) {
        seed = (seed * 48271) % 2147483647;  // Park and Miller's generator.
        return low + (seed % (high - low + 1));
    }

    std::map<std::string, Load> loads;
    size_t copies = 0;
    int64_t seed = 1;
};

TEST_F(LoadTest, TrafficIsEvenedOutByLeadersAloneOnceItHasLasted) {
    start("---");
    for (int32_t i = 0; i < 18; ++i) {
        const std::string name = "t" + std::to_string(i);
        create(assigned(name, {{0, {1 + (i % 3), 1 + ((i + 1) % 3), 1 + ((i + 2) % 3)}}}));
        if (i % 3 == 0) loads[name] = {};
    }
    EXPECT_EQ(run(12), 0U);
    for (auto& [name, load] : loads) load = {0, kMb, 2 * kMb};
    EXPECT_EQ(run(6), 0U);
    EXPECT_EQ(run(10), 4U);
    EXPECT_EQ(copies, 0U);
    expect_even(kServed);
}

TEST_F(LoadTest, ALeaderThatTakesPartInHandoversStaysUntilItHasHandedOver) {
    start("--");
    controller.sessions().heard(BrokerId{1}, BrokerEpoch{epochs[1]},
                                {.applied = end, .hands_over = true});
    for (const char* const name : {"a", "b"}) create(assigned(name, {{0, {1, 2}}}));
    for (const char* const name : {"c", "d"}) create(assigned(name, {{0, {2, 1}}}));
    loads["a"] = {0, 0, 9 * kMb};
    for (const char* const name : {"b", "c", "d"}) loads[name] = {0, 0, 3 * kMb};
    ASSERT_EQ(run(30), 1U);
    EXPECT_EQ(partition("b", 0).replicas.front(), BrokerId{2});
    EXPECT_EQ(partition("b", 0).leader, BrokerId{1});
    ASSERT_EQ(handovers.size(), 1U);
    EXPECT_EQ(handovers[0].broker, BrokerId{1});
    EXPECT_EQ(handovers[0].handover.cause, controller::Cause::balancer);
}

TEST_F(LoadTest, ANewControllerMovesNothingBackUntilTheDepartureExpires) {
    start("--");
    for (const char* const name : {"a", "b"}) create(assigned(name, {{0, {1, 2}}}));
    for (const char* const name : {"c", "d"}) create(assigned(name, {{0, {2, 1}}}));
    loads["a"] = {0, 0, 9 * kMb};
    for (const char* const name : {"b", "c", "d"}) loads[name] = {0, 0, 3 * kMb};
    ASSERT_EQ(run(30), 1U);
    ASSERT_EQ(partition("b", 0).leader, BrokerId{2});
    // Released in this form (docs/FORMATS.md), which no archive of tests/released has.
    const std::string stored = "#balancer/" + to_string(controller.image().topic("b")->id) + ",0,1";
    EXPECT_EQ(controller.image().config(metadata::ResourceType::topic, stored),
              (metadata::ConfigValues{{"leader", "left"}}));
    balancer.emplace(controller, now);
    loads["a"] = loads["b"];
    set("excluded.topics", "c,d");
    EXPECT_EQ(run(30), 0U);
    pass(37 * 3600);
    EXPECT_TRUE(stored_departures(controller.image(), now).empty());
    run(30);
    EXPECT_EQ(partition("b", 0).leader, BrokerId{1});
}

TEST_F(LoadTest, ANewControllerKeepsThePeaksThatHoldUnevenNumbersInPlace) {
    start("--");
    create(assigned("nightly", {{0, {1}}}));
    for (const char* const name : {"a", "b", "c"}) create(assigned(name, {{0, {2}}}));
    const auto set_rate = [this](int64_t rate) {
        loads["nightly"] = {0, 3 * rate, 3 * rate};
        for (const char* const name : {"a", "b", "c"}) loads[name] = {0, rate, rate};
    };
    set("excluded.topics", "*");
    for (const int64_t rate : {kMb, int64_t{0}, kMb, int64_t{0}}) {
        set_rate(rate);
        run(50);
    }
    set("excluded.topics", "");
    ASSERT_EQ(run(50), 0U);
    balancer.emplace(controller, now);
    EXPECT_EQ(run(100), 0U);
    EXPECT_EQ(run(LoadHistory::kLongHold), 1U) << "the peaks expire";
    EXPECT_TRUE(stored_loads(controller.image()).empty());
}

TEST_F(LoadTest, LoadsAreStoredOnlyWhileTheyAreBalancedAndRarelyChange) {
    start("--");
    create(assigned("a", {{0, {1, 2}}}));
    loads["a"] = {100 * kMb, kMb, 2 * kMb};
    run(200);
    const auto stored = stored_loads(controller.image());
    EXPECT_EQ(stored.size(), 1U);
    const auto before = end;
    run(200);
    EXPECT_LE(end - before, 3);
    set("mode", "repair");
    run(2);
    EXPECT_TRUE(stored_loads(controller.image()).empty());
}

TEST_F(LoadTest, APartitionThatIsTooLargeForAnyBrokerStaysAndIsExplained) {
    start("---");
    create(topic("t", 1, 2));
    loads["t"] = {900 * kMb, kMb, kMb};
    EXPECT_EQ(run(50), 0U);
    EXPECT_THAT(balancer->status().uneven, HasSubstr("above the mean in client traffic"));
}

class RandomLoadTest : public LoadTest, public testing::WithParamInterface<uint32_t> {};

TEST_P(RandomLoadTest, NewBrokersGetTheirPartAndSwingsThenMoveNothing) {
    seed += GetParam();
    const char* const racks = GetParam() % 3 == 2 ? "abc" : "---";
    start(racks);
    for (int32_t i = 0; i < 90; ++i) {
        const std::string name = "t" + std::to_string(100 + i);
        create(topic(name, 1, static_cast<int16_t>(1 + (GetParam() % 3))));
        const int64_t rate = between(kMb, 3 * kMb);
        if (i >= 54) loads[name] = {between(100, 900) * kMb, rate, rate * between(1, 3)};
    }
    start(racks);
    run(20);
    for (const size_t resource : {kStored, kWritten, kServed}) expect_even(resource);
    const auto steady = loads;
    auto surge = loads;
    for (auto& [name, load] : surge) {
        for (int64_t& part : load) part *= partition(name, 0).leader == BrokerId{1} ? 2 : 1;
    }
    const auto half_period = static_cast<int>(between(10, 60));
    for (int half = 0; half < 8; ++half) {
        if (half == 5) balancer.emplace(controller, now);  // A new controller.
        loads = half % 2 == 0 ? surge : steady;
        const size_t changes = run(half_period);
        EXPECT_TRUE(half < 4 || changes == 0) << changes << " in half-period " << half;
    }
}
INSTANTIATE_TEST_SUITE_P(Seeds, RandomLoadTest, testing::Range(1U, 13U));

TEST(BalancerPlans, CopyAtMostAFifthMoreThanNewBrokersNeed) {
    for (const int32_t partitions : {1, 3, 10, 50, 3000}) {
        for (const auto& [before, after] : {std::pair(3, 4), {3, 6}, {5, 12}, {18, 20}}) {
            std::vector<Place> places;
            for (int32_t id = after; id > 0; --id) places.push_back({id - 1, ""});
            std::vector<PlacedPartition> all;
            Placement::Partitions indexes;
            for (int32_t i = 0; i < 3000; ++i) {
                indexes.push_back(all.size());
                all.push_back({std::to_string(i / partitions),
                               i % partitions,
                               {3 * i % before, (3 * i + 1) % before, (3 * i + 2) % before}});
            }
            Placement placement(places, all);
            placement.level_replicas(indexes);
            EXPECT_LE(std::ssize(placement.take_steps()), 9000 * (after - before) / after * 6 / 5)
                << partitions << " partitions, " << after << " brokers";
            for (const Layout::Node& node : placement.layout().nodes())
                EXPECT_NEAR(node.replicas.second, 9000.0 / after, 1);
        }
    }
}

TEST_F(BalancerTest, TheThrottleIsSharedAndDoublesWithoutProgress) {
    start("--");
    create(assigned("t", {{0, {1}}, {1, {1}}}));
    report(1, 200, {100, 100});
    report(2, 0);
    EXPECT_EQ(set("decommission", "1"), "");
    const Uuid id = pass(1).at(1).topic;
    report(2, 10, {0, 10});
    pass(60);
    EXPECT_THAT(balancer->status().goals.at(1).waiting, HasSubstr("t-0 made no progress"));
    broker::MoveThrottle throttle;
    throttle.follow(controller.image(), BrokerId{2}, 100, now);
    for (const int32_t index : {0, 1}) {
        throttle.record({id, PartitionIndex{index}}, 100, now);
        EXPECT_EQ(throttle.pause({id, PartitionIndex{index}}, now),
                  std::chrono::seconds(1 + index));
    }
    set("decommission", "");
    EXPECT_TRUE(pass(1).empty());
    EXPECT_EQ(replicas(0), Ids{1});
}

TEST_F(BalancerTest, TheAdviceForASingleReplicaIsNotToLowerTheReplicationFactor) {
    start("--");
    create(assigned("t", {{0, {1}}}));
    fence(2);
    EXPECT_THAT(set("decommission", "1"),
                HasSubstr("t-0 needs a broker that is live and takes replicas: add a broker"));
}

TEST_F(BalancerTest, AnImpossibleDecommissionIsRefusedWithItsReason) {
    start("aabc");
    create(assigned("t", {{0, {1, 3, 4}}}));
    EXPECT_THAT(set("decommission", "1,2"), HasSubstr("t-0 needs 3 brokers"));
    EXPECT_THAT(set("decommission", "3"), HasSubstr("in one rack"));
    EXPECT_THAT(set("decommission", "9"), HasSubstr("not registered"));
    EXPECT_THAT(set("decommission", "one"), HasSubstr("broker ids"));
    EXPECT_THAT(set("moves", ""), HasSubstr("read-only"));
    EXPECT_THAT(alter(4, "1", "ottla.balancer.mode", "off"), HasSubstr("cluster-wide"));
    EXPECT_EQ(set("decommission", "1"), "");
    EXPECT_EQ(error_of(topic("wide", 1, 4)), ErrorCode::invalid_replication_factor);
}

TEST_F(BalancerTest, ABrokerWithoutTheFeaturePausesItAndExcludesQueueSettings) {
    start("--");
    create(assigned("t", {{0, {1}}, {1, {1}}}));
    epochs[3] = join(3);
    EXPECT_EQ(settle(), 0U);
    EXPECT_THAT(blocked(Goal::balance), HasSubstr("broker 3 runs Kafka"));
    EXPECT_THAT(alter(32, "g", "ottla.share.ordering", "key"), HasSubstr("node 3"));
    fence(3);
    EXPECT_EQ(settle(), 0U);
    EXPECT_THAT(blocked(Goal::balance), HasSubstr("broker 3 is not running"));
    apply(controller.unregister_broker({.broker_id = 3}).records);
    EXPECT_EQ(alter(2, "t", "ottla.delivery.headers.enable", "true"), "");
    EXPECT_EQ(
        controller.register_broker(registration(3, 2), controller::OldIncarnation::is_gone, end)
            .response.error_code,
        wire_code(ErrorCode::unsupported_version));
}

}  // namespace
}  // namespace ottla::balancer
