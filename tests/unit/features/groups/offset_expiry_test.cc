// SPDX-License-Identifier: Apache-2.0
// From which event the retention time of committed offsets counts.
#include "tests/unit/features/groups/group_bench.h"

namespace ottla::coordinator {
namespace {

class OffsetExpiry : public GroupBench {
public:
    static constexpr int64_t kRetentionMs = 10'000;
    static constexpr int64_t kCheckMs = 1000;

    OffsetExpiry() {
        settings.offsets_retention_ms = kRetentionMs;
        settings.offsets_check_interval_ms = kCheckMs;
        reload();
        set_topic("in", 1);
        set_topic("other", 1);
        commit("", -1, 0);
    }

    void join(const std::string& member, const std::string& topic) {
        protocol::ConsumerGroupHeartbeatRequest request{.group_id = "g", .member_id = member};
        request.rebalance_timeout_ms = 60'000;
        request.subscribed_topic_names = {topic};
        request.topic_partitions.emplace();
        send(request);
    }
    void leave(const std::string& member) {
        send({.group_id = "g", .member_id = member, .member_epoch = -1});
    }
    bool has_offset_after(int64_t ms) {
        pass(ms);
        return groups->offsets().find("g", "in", 0) != nullptr;
    }

private:
    void send(const protocol::ConsumerGroupHeartbeatRequest& request) {
        const auto response =
            call<protocol::ConsumerGroupHeartbeatResponse>([&](Ticket ticket, Turn step) {
                groups->heartbeat_consumer(ticket, {}, request, step);
            });
        ASSERT_EQ(response.error_code, 0);
    }
};

TEST_F(OffsetExpiry, CountsFromWhenTheGroupBecameEmptyAlsoOnAnotherCoordinator) {
    join("a", "in");
    EXPECT_TRUE(has_offset_after(2 * kRetentionMs));
    leave("a");
    EXPECT_TRUE(has_offset_after(kRetentionMs - 2 * kCheckMs));
    reload();
    EXPECT_TRUE(has_offset_after(kCheckMs));
    EXPECT_FALSE(has_offset_after(kCheckMs));
    EXPECT_TRUE(compacted().empty());
}

TEST_F(OffsetExpiry, CountsFromWhenTheLastSubscriberLeftWhileOthersRebalance) {
    join("a", "in");
    join("b", "other");
    EXPECT_TRUE(has_offset_after(2 * kRetentionMs));
    leave("a");
    EXPECT_TRUE(has_offset_after(kRetentionMs - kCheckMs));
    join("c", "other");
    EXPECT_FALSE(has_offset_after(kCheckMs));
}

TEST_F(OffsetExpiry, CountsFromACommitToAnEmptyGroup) {
    join("a", "in");
    leave("a");
    EXPECT_TRUE(has_offset_after(kRetentionMs - kCheckMs));
    commit("", -1, 0);
    EXPECT_TRUE(has_offset_after(kRetentionMs - kCheckMs));
    EXPECT_FALSE(has_offset_after(kCheckMs));
}

}  // namespace
}  // namespace ottla::coordinator
