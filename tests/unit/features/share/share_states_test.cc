// SPDX-License-Identifier: Apache-2.0
// Scenarios of a share coordinator, with a vector as its log.
#include "features/share/state/share_states.h"

#include <gtest/gtest.h>

#include "metadata/image.h"

namespace ottla::share {
namespace {

class ShareCoordinator : public testing::Test {
protected:
    ShareCoordinator() {
        metadata::Topic topic;
        topic.partitions =
            topic.partitions.with(PartitionIndex{0}, std::make_shared<metadata::Partition>());
        image.topics_by_id =
            image.topics_by_id.with(topic.id, std::make_shared<metadata::Topic>(topic));
        reload();
    }

    void reload() {
        states.emplace(3);
        for (size_t i = log_start; i < log.size(); ++i) {
            EXPECT_TRUE(states->replay({Offset{static_cast<int64_t>(i)}}, log[i]));
        }
    }
    template <class Response>
    Response commit(coordinator::Effects& effects) {
        if (effects.writes.empty()) return effects.replies.at(0).answer.take<Response>();
        for (const coordinator::StateRecord& record : effects.writes[0].records) {
            EXPECT_TRUE(states->replay({Offset{std::ssize(log)}}, record));
            log.push_back(record);
        }
        return effects.writes[0].replies.at(0).answer.take<Response>();
    }
    Result<StoredState> call(StateOperation operation,
                             StoredState state = {},
                             std::string group = "g") {
        coordinator::Effects effects;
        states->serve({}, {operation, {std::move(group), {}}, std::move(state)}, image,
                      {{}, effects});
        return commit<Result<StoredState>>(effects);
    }
    void prune() {
        ShareStates::Maintained result;
        while (!result.is_done) {
            coordinator::Effects effects;
            states->maintain({}, image, {{}, effects});
            result = commit<ShareStates::Maintained>(effects);
        }
        log_start = static_cast<size_t>(result.first_needed.value());
        reload();
    }

    metadata::MetadataImage image;
    std::vector<coordinator::StateRecord> log;
    size_t log_start = 0;
    std::optional<ShareStates> states;
};

TEST_F(ShareCoordinator, AReadFencesOlderLeadersAndAnInitializeOlderStates) {
    EXPECT_EQ(call(StateOperation::read).error().code, ErrorCode::invalid_request);
    ASSERT_TRUE(call(StateOperation::initialize, {2}));
    ASSERT_TRUE(call(StateOperation::read, {0, LeaderEpoch{5}}));
    reload();
    EXPECT_EQ(call(StateOperation::write, {2, LeaderEpoch{4}}).error().code,
              ErrorCode::fenced_leader_epoch);
    ASSERT_TRUE(call(StateOperation::initialize, {3}));
    EXPECT_EQ(call(StateOperation::write, {2, LeaderEpoch{5}}).error().code,
              ErrorCode::fenced_state_epoch);
    EXPECT_EQ(call(StateOperation::initialize, {2}).error().code, ErrorCode::fenced_state_epoch);
}

TEST_F(ShareCoordinator, WritesGiveTheSameStateInEveryOrder) {
    const StoredState writes[] = {
        {0, {}, Offset{0}, 0, {{Offset{0}, Offset{10}, RecordState::available, 1}}},
        {0, {}, Offset{2}, 0, {{Offset{4}, Offset{8}, RecordState::available, 2}}},
        {0, {}, Offset{2}, 2, {{Offset{6}, Offset{8}, RecordState::acknowledged, 2}}},
        {0, {}, Offset{2}, 1, {{Offset{8}, Offset{12}, RecordState::available, 1}}}};
    const StoredState expected{0,
                               {},
                               Offset{2},
                               2,
                               {{Offset{2}, Offset{4}, RecordState::available, 1},
                                {Offset{4}, Offset{6}, RecordState::available, 2},
                                {Offset{6}, Offset{8}, RecordState::acknowledged, 2},
                                {Offset{8}, Offset{12}, RecordState::available, 1}}};
    std::array<size_t, 4> order = {0, 1, 2, 3};
    do {
        ASSERT_TRUE(call(StateOperation::initialize));
        for (const size_t i : order) ASSERT_TRUE(call(StateOperation::write, writes[i]));
        EXPECT_EQ(*call(StateOperation::read), expected);
    } while (std::next_permutation(order.begin(), order.end()));
}

TEST_F(ShareCoordinator, PruningKeepsIdleKeysRestsWhenIdleAndDropsDeletedTopics) {
    for (int i = 0; i < 600; ++i)
        ASSERT_TRUE(call(StateOperation::initialize, {.start = Offset{i}}, std::to_string(i)));
    for (int i = 0; i < 700; ++i)
        ASSERT_TRUE(call(StateOperation::write, {.start = Offset{i}}, "0"));
    ASSERT_TRUE(call(StateOperation::remove, {}, "1"));
    prune();
    EXPECT_EQ(log.size() - log_start, 599U);
    EXPECT_EQ(call(StateOperation::read_summary, {}, "0")->start, Offset{699});
    EXPECT_EQ(call(StateOperation::read_summary, {}, "1")->start, kNoOffset);
    EXPECT_EQ(call(StateOperation::read_summary, {}, "99")->start, Offset{99});
    const size_t before = log.size();
    prune();
    EXPECT_EQ(log.size(), before);
    image = {};
    prune();
    EXPECT_EQ(log_start, log.size());
}

TEST_F(ShareCoordinator, TheStateOfAKeyIsBounded) {
    ASSERT_TRUE(call(StateOperation::initialize));
    StoredState wide;
    for (Offset at{0}; wide.ranges.size() <= ShareStates::kMaxRanges; at = at + 2)
        wide.ranges.push_back({at, at + 1});
    EXPECT_EQ(call(StateOperation::write, wide).error().code, ErrorCode::invalid_request);
    EXPECT_EQ(log.size(), 1U);
}

}  // namespace
}  // namespace ottla::share
