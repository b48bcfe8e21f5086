// SPDX-License-Identifier: Apache-2.0
// It covers features/groups/streams/streams_group, features/groups/streams/streams_checks,
// covers features/groups/streams/streams_heartbeat, features/groups/streams/streams_responses,
// covers features/groups/streams/task_reconciliation and features/groups/streams/topology.
#include "features/groups/streams/streams_groups.h"

#include <fmt/format.h>

#include "tests/sim/random.h"
#include "tests/unit/features/groups/group_bench.h"

namespace ottla::coordinator {
namespace {

/// A member's process is the first letter of its name.
class StreamsScenario : public GroupBench {
public:
    using Request = StreamsGroups::Request;
    struct Client {
        int32_t epoch = 0;
        Tasks tasks;
    };

    StreamsScenario() {
        set_topic("in", 2);
        set_topic("log", 2);
        topology.subtopologies.push_back(
            {.subtopology_id = "0", .source_topics = {"in"}, .state_changelog_topics = {{"log"}}});
    }

    /// Sends the member's epoch and tasks with the other fields of `request`. Returns the error, or
    /// the epoch, the tasks (standbys in parentheses) and the status codes.
    std::string beat(const std::string& name, Request request = {}) {
        Client& client = clients[name];
        request.group_id = "g";
        request.member_id = name;
        if (request.member_epoch == 0) request.member_epoch = client.epoch;
        write_tasks(client.tasks, request.active_tasks.emplace(), request.standby_tasks.emplace(),
                    request.warmup_tasks.emplace());
        if (request.member_epoch == 0) {
            request.topology = topology;
            request.rebalance_timeout_ms = 10'000;
            request.process_id = name.substr(0, 1);
        }
        if (const Status valid = validate_heartbeat(request); !valid)
            return std::string(name_of(valid.error().code));
        last = call<StreamsHeartbeatResult>([&](Ticket ticket, Turn step) {
            groups->streams().heartbeat(ticket, {.version = version}, request, step);
        });
        if (last.error_code != 0) return std::string(name_of(ErrorCode{last.error_code}));
        client.epoch = last.member_epoch;
        if (last.active_tasks && last.standby_tasks && last.warmup_tasks)
            client.tasks = read_tasks(*last.active_tasks, *last.standby_tasks, *last.warmup_tasks);
        if (client.epoch < 0) client = {};
        std::string text = fmt::format("{}:", last.member_epoch);
        for (const auto& [task, role] : client.tasks) {
            const std::string id = fmt::format("{}_{}", task.subtopology, task.partition);
            text += role == TaskRole::active ? " " + id : " (" + id + ")";
        }
        for (const auto& status :
             last.status.value_or(std::vector<StreamsHeartbeatResult::Status>()))
            text += fmt::format(" status {}", int{status.status_code});
        return text;
    }

    /// The member does not get the response.
    std::string lose(const std::string& name) {
        const Client before = clients[name];
        std::string text = beat(name);
        clients[name] = before;
        return text;
    }

    void settle(const std::vector<std::string>& names) {
        for (int round = 0; round < 5; ++round) {
            for (const std::string& name : names) beat(name);
        }
        EXPECT_EQ(state(), "Stable");
    }

    [[nodiscard]] bool are_owners_unique() const {
        std::set<std::pair<TaskId, char>> seen;
        for (const auto& [name, client] : clients) {
            for (const auto& [task, role] : client.tasks) {
                if (!seen.emplace(task, name.front()).second) return false;
                if (role == TaskRole::active && !seen.emplace(task, '*').second) return false;
            }
        }
        return true;
    }

    [[nodiscard]] std::string_view state() const { return groups->streams().all().at("g").state(); }
    static std::string error(ErrorCode code) { return std::string(name_of(code)); }

    Request::Topology topology;
    int16_t version = 1;
    std::map<std::string, Client> clients;
    StreamsHeartbeatResult last;
};

TEST_F(StreamsScenario, AnActiveTaskMovesOnlyAfterItsOwnerHasRevokedIt) {
    EXPECT_EQ(beat("a"), "2: 0_0 0_1");
    EXPECT_EQ(beat("b"), "3:");
    EXPECT_EQ(lose("a"), "2: 0_0");
    reload();
    EXPECT_EQ(beat("a"), "2: 0_0");
    EXPECT_EQ(beat("b"), "3:");
    EXPECT_EQ(state(), "Reconciling");
    EXPECT_EQ(commit("a", 2, 1), ErrorCode::none);
    EXPECT_EQ(lose("a"), "3: 0_0");
    EXPECT_EQ(beat("b"), "3: 0_1");
    reload();
    EXPECT_EQ(commit("a", 2, 0), ErrorCode::none);
    EXPECT_EQ(commit("a", 2, 1), ErrorCode::stale_member_epoch);
    EXPECT_EQ(commit("b", 2, 1), ErrorCode::stale_member_epoch);
    const size_t written = log.size();
    EXPECT_EQ(beat("a"), "3: 0_0");
    EXPECT_EQ(state(), "Stable");
    EXPECT_EQ(log.size(), written);
}

TEST_F(StreamsScenario, AMemberThatDoesNotRevokeIsRemovedAfterItsRebalanceTimeout) {
    beat("a");
    beat("b");
    lose("a");
    pass(9'999);
    EXPECT_EQ(lose("a"), "2: 0_0");
    pass(1);
    EXPECT_EQ(beat("a"), error(ErrorCode::unknown_member_id));
    EXPECT_EQ(beat("b"), "4: 0_0 0_1");
}

TEST_F(StreamsScenario, ATaskChangesItsRoleInPlace) {
    beat("a");
    configure({{"streams.num.standby.replicas", "1"}});
    EXPECT_EQ(beat("a"), "3: 0_0 0_1");
    EXPECT_EQ(beat("b"), "4: (0_0)");
    EXPECT_EQ(beat("a"), "3: 0_0 (0_1)");
    beat("a");
    EXPECT_EQ(beat("b"), "4: (0_0) 0_1");
    beat("a", {.member_epoch = -1});
    EXPECT_EQ(beat("b"), "5: 0_0 0_1");
}

TEST_F(StreamsScenario, TasksWaitForTheTopicsOfTheTopology) {
    set_topic("in", 0);
    set_topic("log", 0);
    EXPECT_EQ(beat("a"), "2: status 1");
    EXPECT_EQ(last.heartbeat_interval_ms, 5'000);
    set_topic("in", 1);
    EXPECT_EQ(beat("a"), "3: status 3");
    EXPECT_EQ(last.missing_topics.at(0).partitions, 1);
    EXPECT_EQ(state(), "NotReady");
    set_topic("log", 1);
    EXPECT_EQ(beat("a"), "4: 0_0");
    set_topic("in", 2);
    EXPECT_EQ(beat("a"), "4: status 2");
}

TEST_F(StreamsScenario, RepartitionTopicsTakeTheWidestInputOrTheirCopartitionsWidth) {
    set_topic("wide", 5);
    topology.subtopologies = {
        {.subtopology_id = "0", .source_topics = {"in"}, .repartition_sink_topics = {"r"}},
        {.subtopology_id = "1",
         .repartition_sink_topics = {"s", "t", "r"},
         .repartition_source_topics = {{"r"}}},
        {.subtopology_id = "2", .source_topics = {"wide"}, .repartition_sink_topics = {"r"}},
        {.subtopology_id = "3",
         .source_topics = {"log"},
         .repartition_source_topics = {{"s"}},
         .copartition_groups = {{{0}, {}, {0}}}},
        {.subtopology_id = "4",
         .state_changelog_topics = {{"c"}},
         .repartition_source_topics = {{"t", 3}}}};
    beat("a");
    std::map<std::string, int32_t> widths;
    for (const auto& topic : last.missing_topics) widths[topic.name] = topic.partitions;
    EXPECT_EQ(widths, (std::map<std::string, int32_t>{{"r", 5}, {"s", 2}, {"t", 3}, {"c", 3}}));
}

TEST_F(StreamsScenario, AnUnusableTopologyWritesNothing) {
    const std::vector<Request::Subtopology> invalid = {
        {.subtopology_id = "no-input"},
        {.subtopology_id = "0", .source_topics = {"in"}},
        {.subtopology_id = "loop",
         .repartition_sink_topics = {"r"},
         .repartition_source_topics = {{"r"}}},
        {.subtopology_id = "index", .source_topics = {"in"}, .copartition_groups = {{{1}}}},
        {.subtopology_id = "negative", .repartition_source_topics = {{"r", -1}}},
        {.subtopology_id = "large", .source_topics = std::vector(5'000, std::string(200, 't'))}};
    topology.subtopologies.emplace_back();
    for (const auto& one : invalid) {
        topology.subtopologies.back() = one;
        EXPECT_EQ(beat("a"), error(ErrorCode::streams_invalid_topology)) << one.subtopology_id;
    }
    EXPECT_TRUE(log.empty());
    topology.subtopologies.back() = {.subtopology_id = "1",
                                     .repartition_source_topics = {{"r", INT32_MAX}}};
    EXPECT_EQ(beat("a"), "2: status 2");
    EXPECT_TRUE(last.missing_topics.empty());
}

TEST_F(StreamsScenario, AChangedTopologyIsRejectedAndAnOlderOneIsStale) {
    topology.epoch = 1;
    beat("a");
    topology.subtopologies[0].state_changelog_topics.clear();
    EXPECT_EQ(beat("b"), error(ErrorCode::invalid_request));
    topology.epoch = 0;
    EXPECT_EQ(beat("b"), "3: status 0");
}

TEST_F(StreamsScenario, TheGroupsOwnSettingsApply) {
    settings.streams.max_size = 2;
    reload();
    configure({{"streams.initial.rebalance.delay.ms", "3000"},
               {"streams.assignment.interval.ms", "2000"},
               {"streams.heartbeat.interval.ms", "6000"},
               {"streams.session.timeout.ms", "50000"},
               {"streams.task.offset.interval.ms", "20000"},
               {"streams.acceptable.recovery.lag", "5"}});
    EXPECT_EQ(beat("a"), "1: status 5");
    pass(2'999);
    EXPECT_EQ(beat("b", {.task_offsets = {{{"0", 0, 9}}}}), "1: status 5");
    EXPECT_EQ(beat("c"), error(ErrorCode::group_max_size_reached));
    pass(1);
    EXPECT_EQ(beat("b"), "3: 0_0") << "it has the state of that task";
    EXPECT_EQ(std::tuple(last.heartbeat_interval_ms, last.task_offset_interval_ms,
                         last.acceptable_recovery_lag),
              std::tuple(6'000, 20'000, 5));
    beat("a", {.member_epoch = -1});
    EXPECT_EQ(beat("b"), "3: 0_0 status 5");
    pass(49'999);
    EXPECT_EQ(state(), "Assigning");
    pass(1);
    EXPECT_EQ(state(), "Empty");
}

TEST_F(StreamsScenario, MissingClientTagsAreReportedFromVersionOne) {
    configure({{"streams.rack.aware.assignment.tags", "zone"}});
    EXPECT_EQ(beat("a"), "2: 0_0 0_1 status 6");
    EXPECT_EQ(beat("b", {.client_tags = {{{"zone", "x"}}}}), "3:");
    version = 0;
    EXPECT_EQ(beat("c"), "4:");
}

TEST_F(StreamsScenario, AStaticMemberComesBackWithoutARebalance) {
    beat("a1", {.instance_id = "i"});
    EXPECT_EQ(beat("a2", {.instance_id = "i"}), error(ErrorCode::unreleased_instance_id));
    EXPECT_EQ(beat("a1", {.member_epoch = -2, .instance_id = "i"}), "-2:");
    reload();
    EXPECT_EQ(beat("a2", {.instance_id = "i"}), "2: 0_0 0_1");
    EXPECT_EQ(beat("a1", {.member_epoch = 2, .instance_id = "i"}),
              error(ErrorCode::fenced_instance_id));
}

TEST_F(StreamsScenario, AShutdownRequestLastsUntilTheGroupIsEmpty) {
    settle({"a", "b"});
    beat("a", {.member_epoch = -1, .shutdown_application = true});
    EXPECT_EQ(beat("b"), "4: 0_0 0_1 status 4");
    beat("b", {.member_epoch = -1});
    EXPECT_EQ(beat("a"), "6: 0_0 0_1");
}

TEST_F(StreamsScenario, AnEndpointHasThePartitionsOfAllItsThreads) {
    for (const char* name : {"a1", "a2"}) beat(name, {.user_endpoint = {{"host", 80}}});
    settle({"a1", "a2"});
    using Endpoints = std::vector<StreamsHeartbeatResult::EndpointToPartitions>;
    EXPECT_TRUE(
        (last.partitions_by_user_endpoint == Endpoints{{{"host", 80}, {{"in", {0, 1}}}, {}}}));
    const int32_t known = last.endpoint_information_epoch;
    beat("a1", {.endpoint_information_epoch = known});
    EXPECT_FALSE(last.partitions_by_user_endpoint);
    beat("a2", {.member_epoch = -1});
    reload();
    beat("a1", {.endpoint_information_epoch = known});
    EXPECT_TRUE(last.partitions_by_user_endpoint);
}

TEST_F(StreamsScenario, ItKeepsTheOffsetsOfAnEmptyClassicGroupAndExpiresWithThem) {
    commit("", -1, 0);
    beat("a");
    reload();
    EXPECT_EQ(groups->find("g"), nullptr);
    EXPECT_EQ(delete_group(), ErrorCode::non_empty_group);
    pass(settings.offsets_retention_ms);
    EXPECT_NE(groups->offsets().find("g", "in", 0), nullptr);
    ASSERT_EQ(state(), "Empty");
    pass(settings.offsets_retention_ms - settings.offsets_check_interval_ms);
    reload();
    EXPECT_NE(groups->offsets().find("g", "in", 0), nullptr);
    pass(settings.offsets_check_interval_ms);
    EXPECT_TRUE(compacted().empty());
}

/// A request passes the decoder's limit for arrays if it has enough other bytes.
TEST_F(StreamsScenario, ATopologyThatIsDenserThanARequestMayBeIsReplayed) {
    topology.subtopologies.front().source_topics.assign(200'000, "in");
    EXPECT_EQ(beat("a"), "2: 0_0 0_1");
    reload();
    EXPECT_EQ(beat("a"), "2: 0_0 0_1");
}

TEST_F(StreamsScenario, KafkasFieldsAboutTopologyDescriptionsAreCarriedOver) {
    log.push_back(make_record(
        protocol::StreamsGroupMetadataKey{"g"},
        protocol::StreamsGroupMetadataValue{.epoch = 7, .stored_description_topology_epoch = 3}));
    reload();
    EXPECT_EQ(beat("a"), "8: 0_0 0_1");
    beat("a", {.member_epoch = -1});
    reload();
    EXPECT_EQ(groups->streams().all().at("g").stored.stored_description_topology_epoch, 3);
}

TEST_F(StreamsScenario, OwnersAreUniqueThroughLostResponsesFailedWritesAndReloads) {
    set_topic("in", 7);
    set_topic("log", 7);
    const std::vector<std::string> names = {"a1", "a2", "b1", "b2", "c1", "d1"};
    sim::Random random(1);
    for (int step = 1; step <= 4'000; ++step) {
        const std::string& name = names[random.below(names.size())];
        const uint64_t action = random.below(100);
        if (action == 0) reload();
        if (action < 4) configure({{"streams.num.standby.replicas", std::to_string(action)}});
        if (action < 8) clients[name] = {};
        if (action < 6) beat(name, {.member_epoch = -1});
        if (action > 90) appends_until_failure = static_cast<int64_t>(random.below(3));
        if (action >= 8)
            ASSERT_NE(action < 35 ? lose(name) : beat(name), error(ErrorCode::fenced_member_epoch))
                << step;
        appends_until_failure = -1;
        ASSERT_TRUE(are_owners_unique()) << step;
        if (step % 200 == 0) settle(names);
    }
}

}  // namespace
}  // namespace ottla::coordinator
