// SPDX-License-Identifier: Apache-2.0
// A whole node, asked over HTTP.
// It covers features/observability/shard_view, features/observability/group_lag and server/traffic.
// It also covers node/admin_port.
#include "features/observability/admin.h"

#include "protocol/find_coordinator.h"
#include "protocol/offset_commit.h"
#include "tests/unit/broker/broker_world.h"
#include "tests/unit/http/http_client.h"

namespace ottla {
namespace {

using namespace std::chrono_literals;

class AdminTest : public test::BrokerWorld {
protected:
    std::string get(const std::string& path) {
        const std::string bytes = "GET " + path + " HTTP/1.1\r\nConnection: close\r\n\r\n";
        auto asking = test::converse(laptop_.ports(0), {"server", 9644}, bytes, 5s);
        return run(std::move(asking)).answer;
    }
    /// Who asks for the coordinator of the first group has its topic made.
    void find_coordinator(test::RawClient& raw) {
        protocol::FindCoordinatorRequest request;
        request.key = "readers";
        while (ask(raw, 0, request).error_code != 0) world_.run_for(100ms);
    }
    int16_t commit_offset(test::RawClient& raw, int64_t offset) {
        protocol::OffsetCommitRequest commit;
        commit.group_id = "readers";
        commit.generation_id_or_member_epoch = -1;
        commit.topics.push_back(
            {.name = "t", .partitions = {{.partition_index = 0, .committed_offset = offset}}});
        return ask(raw, 9, commit).topics.at(0).partitions.at(0).error_code;
    }
};

bool has_line(const std::string& text, std::string_view line) {
    return text.find(fmt::format("\n{}\n", line)) != std::string::npos;
}

TEST_F(AdminTest, ANodeThatServesIsLiveAndReady) {
    ASSERT_TRUE(start());
    EXPECT_TRUE(get("/health/live").ends_with("live\n"));
    EXPECT_TRUE(get("/health/ready").ends_with("ready\n")) << get("/health/ready");
    EXPECT_TRUE(get("/nothing").starts_with("HTTP/1.1 404"));
    stop();
    EXPECT_EQ(get("/health/live"), "");
}

TEST_F(AdminTest, MetricsSayWhatTheNodeDoesAndHowFarGroupsAreBehind) {
    ASSERT_TRUE(start());
    auto raw = client();
    const Uuid id = create_topic(*raw, "t", 3);
    (void)ask(*raw, 13, produce_request(13, "t", id, 0, batch_of({"a", "b", "c"})));
    find_coordinator(*raw);
    ASSERT_EQ(commit_offset(*raw, 1), 0);
    (void)get("/metrics");
    world_.run_for(10s);
    const std::string text = get("/metrics");
    EXPECT_TRUE(has_line(text, "ottla_ready 1")) << text;
    EXPECT_TRUE(has_line(text, "ottla_active_controller 1"));
    EXPECT_TRUE(has_line(text, "ottla_cluster_offline_partitions 0"));
    EXPECT_TRUE(has_line(text, "ottla_connections{side=\"clients\"} 1"));
    EXPECT_TRUE(
        has_line(text, "ottla_request_duration_seconds_count{api=\"Produce\",side=\"clients\"} 1"));
    EXPECT_TRUE(has_line(text, "ottla_group_lag_records{group=\"readers\",topic=\"t\"} 2"));
    EXPECT_TRUE(text.contains("\nottla_group_lag_min_seconds{")) << "the timestamps are of 1970";
    const std::string age = "\nottla_group_lag_seconds{group=\"readers\",topic=\"t\"} ";
    const size_t at = text.find(age);
    ASSERT_NE(at, std::string::npos);
    EXPECT_NEAR(std::stod(text.substr(at + age.size())), 10, 2);
    stop();
}

TEST_F(AdminTest, AnAddressThatIsTakenStopsOnlyWhoHasAskedForIt) {
    sim::Process& other = server_machine_.add_process("other", 1);
    other.start();
    auto taken = other.ports(0).transport.listen({"server", 9644}, 1, {});
    ASSERT_TRUE(taken);
    EXPECT_TRUE(start());
    stop();
    ASSERT_TRUE(settings_.set("admin.listener", "server:9644", Settings::Source::file));
    const Status refused = start();
    ASSERT_FALSE(refused);
    EXPECT_TRUE(refused.error().detail.starts_with("admin.listener=server:9644: "))
        << refused.error().detail;
    stop();
}

}  // namespace
}  // namespace ottla
