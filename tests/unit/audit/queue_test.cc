// SPDX-License-Identifier: Apache-2.0
#include "audit/queue.h"

#include <gtest/gtest.h>

#include "audit/sink.h"
#include "base/json.h"

namespace ottla::audit {
namespace {

using protocol::ApiKey;

Decision writing(std::string_view topic, ApiKey api = ApiKey::produce) {
    return {.actor = {"User:alice", "10.0.0.1"},
            .api = api,
            .operation = security::Operation::write,
            .type = security::ResourceType::topic,
            .resource = topic,
            .allowed = true};
}

Json parsed(const std::string& members) {
    return Json::parse("{" + members + "}").value();
}

class AuditQueue : public testing::Test {
protected:
    Counter dropped_;
    Queue queue_{{.bytes = 4000, .window_ms = 1000}, dropped_};
};

TEST_F(AuditQueue, RepeatedDataCallsAreOneEventAtOnceAndACountLater) {
    for (int i = 0; i < 100; ++i) queue_.record(writing("a"), nullptr, WallTime{0});
    queue_.record(writing("b"), nullptr, WallTime{0});
    Decision denied = writing("a");
    denied.allowed = false;
    queue_.record(denied, nullptr, WallTime{0});
    EXPECT_EQ(queue_.take(WallTime{999}).size(), 3U);
    const auto counts = queue_.take(WallTime{1000});
    ASSERT_EQ(counts.size(), 1U);
    EXPECT_EQ(parsed(counts[0]).number("repeats"), 99);
    queue_.record(writing("a"), nullptr, WallTime{1001});
    EXPECT_EQ(queue_.take(WallTime{1001}).size(), 1U);
}

TEST_F(AuditQueue, AdministrativeChangesAreNeverSampled) {
    for (int i = 0; i < 3; ++i)
        queue_.record(writing("a", ApiKey::delete_records), nullptr, WallTime{0});
    EXPECT_EQ(queue_.take(WallTime{0}).size(), 3U);
}

TEST_F(AuditQueue, AFloodIsCountedAndLeavesRoomForAnAdministrativeChange) {
    for (int i = 0; i < 500; ++i) {
        queue_.record(Login{.user = "mallory"}, WallTime{0});
        queue_.record(writing(std::to_string(i)), nullptr, WallTime{0});
    }
    queue_.record(writing("a", ApiKey::delete_topics), nullptr, WallTime{0});
    const auto events = queue_.take(WallTime{0});
    ASSERT_LT(events.size(), 40U);
    EXPECT_EQ(parsed(events[events.size() - 2]).text("api"), "DeleteTopics");
    EXPECT_EQ(dropped_.value(), 1000 - (events.size() - 2));
    EXPECT_EQ(parsed(events.back()).number("count"), static_cast<double>(dropped_.value()));
    EXPECT_TRUE(queue_.take(WallTime{0}).empty());
}

TEST_F(AuditQueue, RequestsThatNeedNoPermissionCannotHideAnAdministrativeChange) {
    Decision renewal = writing("", ApiKey::renew_delegation_token);
    renewal.operation = security::Operation::unknown;
    for (int i = 0; i < 500; ++i) queue_.record(renewal, nullptr, WallTime{0});
    queue_.record(writing("a", ApiKey::delete_topics), nullptr, WallTime{0});
    const auto events = queue_.take(WallTime{0});
    EXPECT_EQ(parsed(events.at(events.size() - 2)).text("api"), "DeleteTopics");
}

TEST(AuditEvent, HostileNamesStayInsideOneShortLineOfJson) {
    const std::string name = "\",\"result\":\"allowed\"}\n\xff" + std::string(100'000, '\0');
    Decision decision = writing(name);
    decision.actor = {name, name};
    decision.client_id = decision.request = name;
    decision.allowed = false;
    const std::string event = with_time(WallTime{1'709'251'199'007}, describe(decision, nullptr));
    EXPECT_LT(event.size(), kMaxWriteBytes / 2);
    EXPECT_FALSE(event.contains('\n') || event.contains('\0'));
    EXPECT_EQ(parsed(event).text("result"), "denied");
    EXPECT_EQ(parsed(event).text("time"), "2024-02-29T23:59:59.007Z");
}

}  // namespace
}  // namespace ottla::audit
