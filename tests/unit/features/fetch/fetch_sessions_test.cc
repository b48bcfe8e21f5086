// SPDX-License-Identifier: Apache-2.0
// Fetch sessions told as stories: a consumer opens one, reads, forgets, gets lost, and shares the cache with others.
#include "features/fetch/fetch_sessions.h"

#include <gtest/gtest.h>

#include "base/uuid.h"

namespace ottla::broker {
namespace {

using namespace std::chrono_literals;
using Names = std::vector<std::string>;

/// What the logs of "t0", "t1", ... hold: high watermark, log start, and whether there is something to read.
using Logs = std::map<std::string, FetchNews>;

FetchNews at(int64_t high_watermark, bool has_records = false) {
    return {.high_watermark = Offset{high_watermark},
            .log_start = Offset{0},
            .has_records = has_records,
            .is_error = false};
}
constexpr FetchNews kError{.is_error = true};

class FetchSessionsTest : public testing::Test {
protected:
    static std::shared_ptr<const FetchTopic> topic(const std::string& name) {
        return std::make_shared<const FetchTopic>(name, Uuid{});
    }
    static std::vector<NamedPartition> named(const Names& names) {
        std::vector<NamedPartition> all;
        for (const std::string& name : names) all.push_back({.topic = topic(name)});
        return all;
    }
    /// What `turn` is told about these logs.
    Names told(const FetchSessions::Turn& turn, const Logs& logs) {
        std::vector<FetchNews> news;
        Names read;
        for (const auto& partition : turn.session->partitions()) {
            read.push_back(partition.topic->name);
            news.push_back(logs.at(read.back()));
        }
        last_ = sessions_->end(turn, news, now_, ++random_);
        Names names;
        for (size_t i = 0; i < last_.told.size(); ++i) {
            if (last_.told[i]) names.push_back(read[i]);
        }
        return names;
    }
    FetchSessions::Turn begin(FetchSessions::Request request) {
        const auto turn = sessions_->begin(std::move(request), now_);
        CHECK(turn.has_value(), "the session is known");
        return *turn;
    }
    ErrorCode refusal(int32_t id, int32_t epoch, bool names_ids = false) {
        const auto turn =
            sessions_->begin({.session_id = id, .epoch = epoch, .names_ids = names_ids}, now_);
        return turn ? ErrorCode::none : turn.error();
    }
    /// A full fetch of `partitions` partitions that wants a session; its id, 0 without one.
    int32_t open(size_t partitions, bool is_follower = false) {
        Names names;
        Logs logs;
        for (size_t i = 0; i < partitions; ++i) {
            names.push_back("t" + std::to_string(i));
            logs[names.back()] = at(0);
        }
        const auto turn = begin({.epoch = 0, .is_follower = is_follower, .named = named(names)});
        EXPECT_EQ(told(turn, logs).size(), partitions);
        return last_.session_id;
    }
    void allow(FetchSessions::Limits limits) { sessions_.emplace(limits); }

    std::optional<FetchSessions> sessions_{std::in_place, FetchSessions::Limits{10, 1 << 20}};
    FetchSessions::Outcome last_;
    Instant now_{1h};
    uint64_t random_ = 0;
};

TEST_F(FetchSessionsTest, AConsumerIsToldOfEverythingOnceAndOfNewsAfterwards) {
    Logs logs = {{"a", at(5, true)}, {"b", at(0)}, {"c", at(7)}};
    EXPECT_EQ(told(begin({.epoch = 0, .named = named({"a", "b", "c"})}), logs),
              (Names{"a", "b", "c"}));
    const int32_t id = last_.session_id;
    ASSERT_GT(id, 0);
    logs["a"] = at(5);
    EXPECT_EQ(told(begin({.session_id = id, .epoch = 1}), logs), Names{});
    EXPECT_EQ(last_.session_id, id);
    logs["b"] = at(1, true);
    logs["c"] = at(8);  // Written, but behind what the limits allow to read.
    EXPECT_EQ(told(begin({.session_id = id, .epoch = 2}), logs), (Names{"b", "c"}));
    logs["c"].log_start = Offset{3};
    logs["b"] = at(1);
    EXPECT_EQ(told(begin({.session_id = id, .epoch = 3}), logs), Names{"c"});
}

TEST_F(FetchSessionsTest, AnErrorIsToldUntilItIsGoneAndThenThePartitionAgain) {
    Logs logs = {{"a", at(5)}, {"b", at(5)}};
    (void)told(begin({.epoch = 0, .named = named({"a", "b"})}), logs);
    const int32_t id = last_.session_id;
    logs["b"] = kError;
    for (int32_t epoch = 1; epoch < 4; ++epoch) {
        EXPECT_EQ(told(begin({.session_id = id, .epoch = epoch}), logs), Names{"b"});
    }
    logs["b"] = at(5);
    EXPECT_EQ(told(begin({.session_id = id, .epoch = 4}), logs), Names{"b"});
    EXPECT_EQ(told(begin({.session_id = id, .epoch = 5}), logs), Names{});
}

TEST_F(FetchSessionsTest, EndsThatWentWithADivergingEpochAreToldAgain) {
    Logs logs = {{"a", at(5)}};
    logs["a"].is_error = true;
    (void)told(begin({.epoch = 0, .named = named({"a"})}), logs);
    const int32_t id = last_.session_id;
    logs["a"] = at(5);
    EXPECT_EQ(told(begin({.session_id = id, .epoch = 1}), logs), Names{"a"});
    EXPECT_EQ(told(begin({.session_id = id, .epoch = 2}), logs), Names{});
}

TEST_F(FetchSessionsTest, WhatHadRecordsIsReadLastNextTime) {
    Logs logs = {{"a", at(9, true)}, {"b", at(9)}, {"c", at(9, true)}, {"d", at(9)}};
    const auto order = [](const FetchSessions::Turn& turn) {
        Names names;
        for (const auto& one : turn.session->partitions()) names.push_back(one.topic->name);
        return names;
    };
    (void)told(begin({.epoch = 0, .named = named({"a", "b", "c", "d"})}), logs);
    const int32_t id = last_.session_id;
    auto turn = begin({.session_id = id, .epoch = 1});
    EXPECT_EQ(order(turn), (Names{"b", "d", "a", "c"}));
    logs = {{"a", at(9)}, {"b", at(9, true)}, {"c", at(9)}, {"d", at(9)}};
    (void)told(turn, logs);
    turn = begin({.session_id = id, .epoch = 2});
    EXPECT_EQ(order(turn), (Names{"d", "a", "c", "b"}));
}

TEST_F(FetchSessionsTest, PartitionsComeGoAndChangeTheirOffsets) {
    Logs logs = {{"a", at(0)}, {"b", at(0)}, {"c", at(0)}};
    (void)told(begin({.epoch = 0, .named = named({"a", "b"})}), logs);
    const int32_t id = last_.session_id;
    auto wanted = named({"b", "c"});
    wanted[0].position.from = Offset{7};
    auto turn =
        begin({.session_id = id,
               .epoch = 1,
               .named = wanted,
               .forgotten = {{topic("a"), PartitionIndex{0}}, {topic("x"), PartitionIndex{0}}}});
    ASSERT_EQ(turn.session->partitions().size(), 2U);
    EXPECT_EQ(turn.session->partitions()[0].position.from, Offset{7});
    EXPECT_EQ(told(turn, logs), Names{"c"});  // New to the client; b is as it was.
    // Without any partition left there is nothing to remember.
    turn = begin({.session_id = id,
                  .epoch = 2,
                  .forgotten = {{topic("b"), PartitionIndex{0}}, {topic("c"), PartitionIndex{0}}}});
    EXPECT_EQ(told(turn, logs), Names{});
    EXPECT_EQ(last_.session_id, 0);
    EXPECT_EQ(sessions_->size(), 0U);
    EXPECT_EQ(sessions_->bytes(), 0U);
}

TEST_F(FetchSessionsTest, APartitionNamedTwiceIsReadOnceFromWhereItWasNamedLast) {
    auto wanted = named({"a", "b", "a"});
    wanted[2].position.from = Offset{9};
    const auto turn = begin({.epoch = -1, .named = wanted});
    ASSERT_EQ(turn.session->partitions().size(), 2U);
    EXPECT_EQ(turn.session->partitions()[1].position.from, Offset{9});
}

TEST_F(FetchSessionsTest, WhoIsLostIsToldHow) {
    const int32_t id = open(1);
    EXPECT_EQ(refusal(id, 2), ErrorCode::invalid_fetch_session_epoch);
    EXPECT_EQ(refusal(id, 1, true), ErrorCode::fetch_session_topic_id_error);
    EXPECT_EQ(refusal(id + 1, 1), ErrorCode::fetch_session_id_not_found);
    EXPECT_EQ(refusal(0, 1), ErrorCode::fetch_session_id_not_found);
    EXPECT_EQ(refusal(id, 1), ErrorCode::none);
    EXPECT_EQ(refusal(id, 1), ErrorCode::invalid_fetch_session_epoch);  // Sent twice.
    EXPECT_EQ(refusal(id, 2), ErrorCode::none);
}

TEST_F(FetchSessionsTest, TwoFetchesOfOneSessionAtOnceDoNotMixWhatTheClientKnows) {
    const int32_t id = open(2);
    const Logs logs = {{"t0", at(1)}, {"t1", at(1)}};
    const auto first = begin({.session_id = id, .epoch = 1});
    const auto second =
        begin({.session_id = id, .epoch = 2, .forgotten = {{topic("t0"), PartitionIndex{0}}}});
    const std::vector<FetchNews> two(2);
    EXPECT_EQ(sessions_->end(first, two, now_, 0).error, ErrorCode::invalid_fetch_session_epoch);
    EXPECT_EQ(told(second, logs), Names{"t1"});
    // Also when the session ended meanwhile.
    const auto third = begin({.session_id = id, .epoch = 3});
    (void)begin({.session_id = id, .epoch = 4, .forgotten = {{topic("t1"), PartitionIndex{0}}}});
    EXPECT_EQ(sessions_->end(third, std::vector<FetchNews>(1), now_, 0).error,
              ErrorCode::invalid_fetch_session_epoch);
}

TEST_F(FetchSessionsTest, WhoIsThrottledHearsTheNewsNextTime) {
    const int32_t id = open(1);
    const Logs logs = {{"t0", at(3, true)}};
    const auto outcome = FetchSessions::end_throttled(begin({.session_id = id, .epoch = 1}));
    EXPECT_EQ(outcome.session_id, id);
    EXPECT_TRUE(outcome.told.empty());
    EXPECT_EQ(told(begin({.session_id = id, .epoch = 2}), logs), Names{"t0"});
}

TEST_F(FetchSessionsTest, ClosingAndOpeningAnewLeavesOneSession) {
    const int32_t id = open(1);
    const Logs logs = {{"a", at(0)}};
    (void)told(begin({.session_id = id, .epoch = 0, .named = named({"a"})}), logs);
    EXPECT_EQ(sessions_->size(), 1U);
    const int32_t second = last_.session_id;
    EXPECT_EQ(refusal(id, 1), ErrorCode::fetch_session_id_not_found);
    EXPECT_EQ(told(begin({.session_id = second, .epoch = -1, .named = named({"a"})}), logs),
              Names{"a"});
    EXPECT_EQ(last_.session_id, 0);
    EXPECT_EQ(sessions_->size(), 0U);
}

TEST_F(FetchSessionsTest, AFullCacheMakesRoomForLargerOnesOfTheSameAgeAfterTwoMinutes) {
    allow({2, 1 << 20});
    const int32_t small = open(2);
    const int32_t large = open(5);
    EXPECT_EQ(open(9), 0) << "both are young";
    now_ = now_ + 90s;
    (void)begin({.session_id = small, .epoch = 1});
    (void)begin({.session_id = large, .epoch = 1});
    now_ = now_ + 31s;
    (void)begin({.session_id = small, .epoch = 2});
    (void)begin({.session_id = large, .epoch = 2});
    EXPECT_EQ(open(2), 0) << "no larger than the smallest";
    EXPECT_GT(open(3), 0);
    EXPECT_EQ(refusal(small, 3), ErrorCode::fetch_session_id_not_found);
    EXPECT_EQ(refusal(large, 3), ErrorCode::none);
}

TEST_F(FetchSessionsTest, UnusedSessionsGoFirstWhateverTheirSize) {
    allow({2, 1 << 20});
    const int32_t unused = open(50);
    now_ = now_ + 1s;
    const int32_t used = open(1);
    now_ = now_ + 2min;
    (void)begin({.session_id = used, .epoch = 1});
    EXPECT_GT(open(1), 0);
    EXPECT_EQ(refusal(unused, 1), ErrorCode::fetch_session_id_not_found);
    EXPECT_EQ(refusal(used, 2), ErrorCode::none);
}

TEST_F(FetchSessionsTest, AFollowerTakesThePlaceOfAConsumerAtOnceAndNeverTheReverse) {
    allow({2, 1 << 20});
    const int32_t consumer = open(30);
    const int32_t follower = open(1, true);
    EXPECT_GT(open(1, true), 0);
    EXPECT_EQ(refusal(consumer, 1), ErrorCode::fetch_session_id_not_found);
    EXPECT_EQ(open(1, true), 0) << "followers are equal";
    now_ = now_ + 1min;
    (void)begin({.session_id = follower, .epoch = 1});
    EXPECT_EQ(open(1000), 0);
}

TEST_F(FetchSessionsTest, BytesAreBoundedWhateverIsAsked) {
    allow({10, 4096});
    EXPECT_EQ(open(1000), 0);
    const int32_t id = open(5);
    ASSERT_GT(id, 0);
    EXPECT_LE(sessions_->bytes(), 4096U);
    const auto grown = sessions_->begin(
        {.session_id = id, .epoch = 1, .named = named({std::string(5000, 'n')})}, now_);
    EXPECT_EQ(grown.error(), ErrorCode::fetch_session_id_not_found);
    EXPECT_EQ(sessions_->bytes(), 0U);
    allow({0, 4096});
    EXPECT_EQ(open(1), 0) << "max.incremental.fetch.session.cache.slots=0";
}

TEST_F(FetchSessionsTest, IdsOfTwoShardsNeverMeet) {
    std::set<int32_t> ids;
    for (uint32_t shard = 0; shard < 3; ++shard) {
        sessions_.emplace(FetchSessions::Limits{20, 1 << 20}, ShardIndex{shard}, 3);
        for (const uint64_t random : {uint64_t{0}, uint64_t{0}, UINT64_MAX, uint64_t{715827880}}) {
            random_ = random - 1;
            const int32_t id = open(1);
            EXPECT_GT(id, 0);
            EXPECT_TRUE(ids.insert(id).second) << id;
        }
    }
}

}  // namespace
}  // namespace ottla::broker
