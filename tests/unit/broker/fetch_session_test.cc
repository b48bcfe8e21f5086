// SPDX-License-Identifier: Apache-2.0
// A consumer with a fetch session (KIP-227) at a whole broker: what travels, what waits, and what wakes it.
// covers features/fetch/standing_poll features/fetch/shard_watch features/fetch/shard_watches
// covers features/fetch/kept_watches
#include <algorithm>

#include "protocol/delete_records.h"
#include "protocol/delete_topics.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla {
namespace {

using namespace std::chrono_literals;
using protocol::FetchRequest;
using protocol::FetchResponse;
using Values = std::vector<std::string>;

class FetchSessionTest : public test::BrokerWorld {
protected:
    void SetUp() override {
        ASSERT_TRUE(start());
        raw_ = client();
        writer_ = client();
        id_ = create_topic(*raw_, "t", 4);
    }
    void TearDown() override { stop(); }

    void produce(int32_t partition, const std::string& value) {
        const auto response =
            ask(*writer_, 13, produce_request(13, "", id_, partition, batch_of({value})));
        ASSERT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
    }
    /// The first fetch of a session: all four partitions from where they end.
    FetchResponse open(const std::vector<int64_t>& from, int16_t version = 13) {
        std::vector<std::pair<int32_t, int64_t>> partitions;
        for (const int64_t offset : from) {
            partitions.emplace_back(static_cast<int32_t>(partitions.size()), offset);
        }
        FetchRequest request = fetch_request(version, "t", id_, partitions);
        request.session_epoch = 0;
        FetchResponse response = ask(*raw_, version, request);
        session_ = response.session_id;
        epoch_ = 0;
        return response;
    }
    /// The next one, with nothing to say but `moved` partitions.
    FetchRequest next(int32_t wait_ms, std::vector<std::pair<int32_t, int64_t>> moved = {}) {
        FetchRequest request = fetch_request(13, "t", id_, moved, wait_ms);
        if (moved.empty()) request.topics.clear();
        request.session_id = session_;
        request.session_epoch = ++epoch_;
        return request;
    }
    /// Sends `request`, lets `meanwhile` happen after 100 ms, and takes the answer.
    template <class Meanwhile>
    FetchResponse ask_during(int16_t version, const FetchRequest& request, Meanwhile meanwhile) {
        EXPECT_TRUE(run(raw_->send(protocol::request_frame(1, "raw", version, request))));
        world_.run_for(100ms);
        meanwhile();
        protocol::Reader in(*run(raw_->receive()));
        EXPECT_EQ(protocol::decode_response_header(in, protocol::ApiKey::fetch, version), 1);
        FetchResponse response;
        EXPECT_TRUE(protocol::decode(in, version, response));
        return response;
    }
    /// Often enough for the poll to stand.
    void idle(int16_t version = 13) {
        for (int i = 0; i < 4; ++i) {
            const FetchResponse response = ask(*raw_, version, next(500));
            EXPECT_EQ(response.error_code, 0);
            EXPECT_TRUE(response.responses.empty());
        }
    }
    static std::map<int32_t, Values> records_of(const FetchResponse& response) {
        std::map<int32_t, Values> records;
        for (const auto& topic : response.responses) {
            for (const auto& one : topic.partitions) {
                EXPECT_EQ(one.error_code, 0);
                records[one.partition_index] = values_of(one.records);
            }
        }
        return records;
    }

    std::unique_ptr<test::RawClient> raw_;
    std::unique_ptr<test::RawClient> writer_;
    Uuid id_;
    int32_t session_ = 0;
    int32_t epoch_ = 0;
};

TEST_F(FetchSessionTest, ColdPartitionsAreReadInParallelAndWithinTheLimit) {
    constexpr int32_t kPartitions = 12;
    id_ = create_topic(*raw_, "cold", kPartitions);
    std::vector<std::pair<int32_t, int64_t>> from;
    std::map<int32_t, Values> expected;
    for (int32_t i = 0; i < kPartitions; ++i) {
        from.emplace_back(i, 0);
        produce(i, expected[i].emplace_back(300'000, static_cast<char>('a' + i)));
    }
    world_.run_for(20s);  // The journal is idle, and retention has not started.
    sim::DiskFaults& disk = server_machine_.disk().faults;
    disk.cache_miss = disk.cache_bypass = 1'000'000;
    disk.slow_under = "/data/cold-";
    FetchRequest request = fetch_request(13, "cold", id_, from);
    const Instant began = laptop_.runtime(0).now();
    EXPECT_TRUE(records_of(ask(*raw_, 13, request)) == expected);
    const Duration took = laptop_.runtime(0).now() - began;
    EXPECT_GE(took, disk.slow_by);
    EXPECT_LT(took, 3 * disk.slow_by);

    request.max_bytes = 2'200'000;
    for (int32_t i = 7; i < kPartitions; ++i) expected[i].clear();
    EXPECT_TRUE(records_of(ask(*raw_, 13, request)) == expected);
}

TEST_F(FetchSessionTest, AConsumerThatHasPausedIsServedFromThePageCache) {
    open({0, 0, 0, 0});
    const Values values(3, std::string(100'000, 'x'));
    for (const std::string& value : values) produce(0, value);
    world_.run_for(20s);
    server_machine_.disk().faults.cache_miss = 0;
    const auto read_before = server_machine_.disk().read_bytes;
    EXPECT_TRUE(records_of(ask(*raw_, 13, next(0)))[0] == values);
    EXPECT_EQ(server_machine_.disk().read_bytes, read_before);
}

TEST_F(FetchSessionTest, AnIdleConsumerWaitsAndIsToldNothing) {
    EXPECT_EQ(open({0, 0, 0, 0}).responses.at(0).partitions.size(), 4U);
    ASSERT_GT(session_, 0);
    for (int i = 0; i < 50; ++i) {
        const Duration before = world_.now();
        const FetchResponse response = ask(*raw_, 13, next(500));
        EXPECT_EQ(response.error_code, 0);
        EXPECT_EQ(response.session_id, session_);
        EXPECT_TRUE(response.responses.empty());
        EXPECT_GE(world_.now() - before, 500ms);
        EXPECT_LT(world_.now() - before, 600ms);
    }
}

TEST_F(FetchSessionTest, ARecordEndsTheWaitAndOnlyItsPartitionIsTold) {
    (void)open({0, 0, 0, 0});
    std::vector<std::pair<int32_t, int64_t>> read;
    for (int32_t partition = 0; partition < 4; ++partition) {
        const FetchRequest request = next(60'000, read);
        ASSERT_TRUE(run(raw_->send(protocol::request_frame(1, "raw", 13, request))));
        world_.run_for(1s);
        const Duration before = world_.now();
        produce(partition, "v");
        protocol::Reader in(*run(raw_->receive()));
        ASSERT_TRUE(protocol::decode_response_header(in, protocol::ApiKey::fetch, 13));
        FetchResponse response;
        ASSERT_TRUE(protocol::decode(in, 13, response));
        EXPECT_LT(world_.now() - before, 1s);
        EXPECT_EQ(records_of(response), (std::map<int32_t, Values>{{partition, {"v"}}}));
        read = {{partition, 1}};
    }
}

TEST_F(FetchSessionTest, ALimitOfBytesStarvesNoPartition) {
    for (int32_t partition = 0; partition < 4; ++partition) {
        for (int i = 0; i < 3; ++i) produce(partition, std::string(1000, 'x'));
    }
    // Each answer has room for one batch, and the client always wants more of everything.
    std::vector<int64_t> read(4);
    FetchRequest request = fetch_request(13, "", id_, {{0, 0}, {1, 0}, {2, 0}, {3, 0}});
    request.session_epoch = 0;
    request.max_bytes = 1;
    for (int i = 0; i < 12; ++i) {
        const FetchResponse response = ask(*raw_, 13, request);
        ASSERT_EQ(response.error_code, 0);
        std::vector<std::pair<int32_t, int64_t>> moved;
        for (const auto& [partition, values] : records_of(response)) {
            if (values.empty()) continue;
            read[static_cast<size_t>(partition)] += static_cast<int64_t>(values.size());
            moved.emplace_back(partition, read[static_cast<size_t>(partition)]);
        }
        EXPECT_EQ(moved.size(), 1U);
        if (i == 0) session_ = response.session_id;
        request = next(0, moved);
        request.max_bytes = 1;
        if (i % 4 == 3) EXPECT_EQ(read, std::vector<int64_t>(4, i / 4 + 1));
    }
}

TEST_F(FetchSessionTest, ADeletedTopicAndANewLogStartAreNews) {
    produce(0, "a");
    produce(0, "b");
    (void)open({2, 0, 0, 0});
    EXPECT_TRUE(ask(*raw_, 13, next(100)).responses.empty());
    protocol::DeleteRecordsRequest records;
    records.topics.push_back({"t", {{0, 1}}});
    EXPECT_EQ(ask(*raw_, 2, records).topics.at(0).partitions.at(0).error_code, 0);
    const FetchResponse moved = ask(*raw_, 13, next(100));
    ASSERT_EQ(moved.responses.size(), 1U);
    EXPECT_EQ(moved.responses[0].partitions.at(0).log_start_offset, 1);
    EXPECT_TRUE(ask(*raw_, 13, next(100)).responses.empty());
    protocol::DeleteTopicsRequest topics;
    topics.topics.push_back({"t", {}});
    EXPECT_EQ(ask(*raw_, 6, topics).responses.at(0).error_code, 0);
    const Duration before = world_.now();
    const FetchResponse gone = ask(*raw_, 13, next(60'000));
    EXPECT_LT(world_.now() - before, 1s);
    ASSERT_EQ(gone.responses.size(), 1U);
    ASSERT_EQ(gone.responses[0].partitions.size(), 4U);
    for (const auto& one : gone.responses[0].partitions) EXPECT_EQ(one.error_code, 100);
}

TEST_F(FetchSessionTest, AStrangeSessionIsAnErrorOfTheWholeFetch) {
    (void)open({0});
    const auto error = [&](int32_t id, int32_t epoch, int16_t version) {
        FetchRequest request = next(0);
        request.session_id = id;
        request.session_epoch = epoch;
        const FetchResponse response = ask(*raw_, version, request);
        EXPECT_TRUE(response.responses.empty());
        EXPECT_EQ(response.session_id, 0);
        return response.error_code;
    };
    EXPECT_EQ(error(session_ + 2, 1, 13), 70);
    EXPECT_EQ(error(session_, 9, 13), 71);
    EXPECT_EQ(error(session_, 1, 12), 106);
    EXPECT_EQ(error(session_, -7, 13), 71);
    EXPECT_TRUE(ask(*raw_, 13, next(0)).responses.empty());
}

TEST_F(FetchSessionTest, AStandingPollEndsWithARecordThatComesDuringItOrBetweenTwo) {
    for (const int16_t version : std::vector<int16_t>{13, 17}) {
        const int64_t end = version == 13 ? 0 : 1;
        (void)open({end, end, 0, 0}, version);
        idle(version);
        Duration before = world_.now();
        const FetchResponse during = ask_during(version, next(500), [&] { produce(0, "a"); });
        EXPECT_LT(world_.now() - before, 300ms);
        EXPECT_EQ(records_of(during), (std::map<int32_t, Values>{{0, {"a"}}}));
        EXPECT_EQ(ask(*raw_, version, next(0, {{0, end + 1}})).error_code, 0);
        idle(version);
        produce(1, "b");
        before = world_.now();
        EXPECT_EQ(records_of(ask(*raw_, version, next(500))),
                  (std::map<int32_t, Values>{{1, {"b"}}}));
        EXPECT_LT(world_.now() - before, 100ms);
    }
}

TEST_F(FetchSessionTest, WithoutASessionAStandingPollIsToldAboutEveryPartition) {
    produce(2, "a");
    const FetchRequest request = fetch_request(4, "t", id_, {{1, 0}, {2, 1}}, 500);
    for (int i = 0; i < 5; ++i) {
        const FetchResponse response = ask(*raw_, 4, request);
        ASSERT_EQ(response.responses.at(0).partitions.size(), 2U);
        EXPECT_EQ(response.responses[0].partitions[1].high_watermark, 1);
    }
    const FetchResponse woken = ask_during(4, request, [&] { produce(2, "b"); });
    EXPECT_EQ(records_of(woken), (std::map<int32_t, Values>{{1, {}}, {2, {"b"}}}));
}

/// A consumer without a session whose last fetch had to wait: the next one is parked before anything is read.
class TailingTest : public FetchSessionTest {
protected:
    void SetUp() override {
        FetchSessionTest::SetUp();
        (void)ask(*raw_, 13, from({0, 0, 0, 0}, 10));
    }
    FetchRequest from(const std::array<int64_t, 4>& at, int32_t wait_ms = 60'000) {
        return fetch_request(13, "t", id_, {{0, at[0]}, {1, at[1]}, {2, at[2]}, {3, at[3]}},
                             wait_ms);
    }
    static std::array<int64_t, 4> ends_of(const FetchResponse& response) {
        std::array<int64_t, 4> ends{};
        EXPECT_EQ(response.responses.at(0).partitions.size(), 4U);
        for (const auto& one : response.responses.at(0).partitions) {
            EXPECT_EQ(one.last_stable_offset, one.high_watermark);
            EXPECT_EQ(one.log_start_offset, 0);
            ends.at(static_cast<size_t>(one.partition_index)) = one.high_watermark;
        }
        return ends;
    }
};

TEST_F(TailingTest, ARecordOnAnyShardEndsTheWaitAndAllPartitionsAreToldRightly) {
    std::array<int64_t, 4> ends{};
    for (int32_t i = 0; i < 8; ++i) {
        FetchRequest request = from(ends);
        request.isolation_level = static_cast<int8_t>(i / 4);
        const Duration before = world_.now();
        const FetchResponse response = ask_during(13, request, [&] { produce(i % 4, "v"); });
        EXPECT_LT(world_.now() - before, 300ms);
        ++ends.at(static_cast<size_t>(i % 4));
        EXPECT_EQ(ends_of(response), ends);
        EXPECT_EQ(records_of(response).at(i % 4), Values{"v"});
    }
}

TEST_F(TailingTest, RecordsThatCameBetweenTwoFetchesAreToldAtOnce) {
    produce(1, "a");
    const Duration before = world_.now();
    const FetchResponse response = ask(*raw_, 13, from({0, 0, 0, 0}));
    EXPECT_LT(world_.now() - before, 100ms);
    EXPECT_EQ(ends_of(response), (std::array<int64_t, 4>{0, 1, 0, 0}));
    EXPECT_EQ(records_of(response).at(1), Values{"a"});
}

TEST_F(TailingTest, AFetchHasTheRecordsOfEveryShardThatWereAcknowledgedBeforeIt) {
    for (int64_t end = 0; end < 20; ++end) {
        (void)ask(*raw_, 13, from({end, end, end, end}, 10));
        for (int32_t partition = 0; partition < 4; ++partition) produce(partition, "v");
        const FetchResponse response = ask(*raw_, 13, from({end, end, end, end}));
        for (int32_t i = 0; i < 4; ++i) EXPECT_EQ(records_of(response).at(i), Values{"v"});
    }
}

/// Fetches whose wait is short enough for their watches to be kept.
class KeptWatchTest : public TailingTest {
protected:
    FetchRequest at_ends(int32_t wait_ms = 5000) {
        FetchRequest request = from(ends_, wait_ms);
        request.isolation_level = isolation_;
        std::ranges::rotate(request.topics[0].partitions,
                            request.topics[0].partitions.begin() + ++epoch_ % 4);
        return request;
    }
    void append(int32_t partition) {
        produce(partition, "v");
        ++ends_.at(static_cast<size_t>(partition));
    }
    void receive_from(int32_t partition, int32_t wait_ms = 5000) {
        const Duration before = world_.now();
        const FetchResponse response = ask_during(13, at_ends(wait_ms), [&] { append(partition); });
        EXPECT_LT(world_.now() - before, 300ms);
        EXPECT_EQ(ends_of(response), ends_);
        EXPECT_EQ(records_of(response).at(partition), Values{"v"});
    }

    std::array<int64_t, 4> ends_{};
    int8_t isolation_ = 0;
};

TEST_F(KeptWatchTest, QuietShardsCostNoMessages) {
    const auto messages = [this](int32_t wait_ms) {
        const uint64_t before = server_.runtime(0).incarnation().messages;
        for (int32_t i = 0; i < 20; ++i) receive_from(i / 10, wait_ms);
        return server_.runtime(0).incarnation().messages - before;
    };
    const uint64_t without = messages(60'000);
    EXPECT_LT(messages(5000) + 30, without);
}

TEST_F(KeptWatchTest, ARecordOnAQuietShardEndsALaterWait) {
    for (int32_t i = 0; i < 48; ++i) {
        isolation_ = static_cast<int8_t>(i / 24);
        receive_from(i / 3 % 4, 450);
    }
}

TEST_F(KeptWatchTest, NoRecordIsMissedThatCameBetweenTwoFetches) {
    for (int32_t i = 0; i < 32; ++i) {
        receive_from(i % 4);
        const FetchRequest request = at_ends(i < 16 ? 5000 : 0);
        append(i % 4);
        append(i / 4 % 4);
        EXPECT_EQ(ends_of(ask(*raw_, 13, request)), ends_);
    }
}

TEST_F(KeptWatchTest, AFetchWaitsForItsOwnTime) {
    for (const int32_t wait_ms : {200, 1000, 3000}) {
        receive_from(0, 1000);
        const Duration due = world_.now() + std::chrono::milliseconds(wait_ms);
        EXPECT_EQ(ends_of(ask(*raw_, 13, at_ends(wait_ms))), ends_);
        EXPECT_GE(world_.now(), due);
        EXPECT_LT(world_.now(), due + 50ms);
    }
}

TEST_F(KeptWatchTest, ASeekOnAQuietShardIsObeyed) {
    receive_from(1);
    receive_from(0);
    EXPECT_EQ(records_of(ask(*raw_, 13, from({1, 0, 0, 0}, 5000))).at(1), Values{"v"});
}

TEST_F(KeptWatchTest, TheyDoNotHoldAStopUp) {
    receive_from(0, 9000);
    const Duration before = world_.now();
    stop();
    EXPECT_LT(world_.now() - before, 5s);
    ASSERT_TRUE(start());
}

TEST_F(TailingTest, BatchesOfAnySizeEndTheWaitWithinMaxBytes) {
    std::array<int64_t, 4> ends{};
    for (const size_t bytes : {10UZ, 1900UZ, 3000UZ, 50'000UZ}) {
        for (const int32_t max_bytes : {1, 1 << 20}) {
            for (const int32_t partition : {0, 1}) {
                const std::string value(bytes, 'v');
                FetchRequest request = from(ends);
                request.max_bytes = max_bytes;
                const FetchResponse response = ask_during(13, request, [&] {
                    // Two batches of one partition in one commit.
                    auto both = produce_request(13, "", id_, partition, batch_of({value}));
                    both.topic_data.at(0).partition_data.push_back({partition, batch_of({value})});
                    (void)ask(*writer_, 13, both);
                });
                ends.at(static_cast<size_t>(partition)) += 2;
                EXPECT_EQ(ends_of(response), ends);
                EXPECT_EQ(records_of(response).at(partition),
                          Values(max_bytes == 1 ? 1 : 2, value));
            }
        }
    }
}

TEST_F(TailingTest, AnErrorIsToldAtOnce) {
    const Duration before = world_.now();
    const FetchResponse response = ask(*raw_, 13, from({0, 0, 7, 0}));
    EXPECT_LT(world_.now() - before, 100ms);
    for (const auto& one : response.responses.at(0).partitions) {
        const bool is_wrong = one.partition_index == 2;
        EXPECT_EQ(one.error_code, is_wrong ? wire_code(ErrorCode::offset_out_of_range) : 0);
    }
}

TEST_F(TailingTest, TooFewBytesWaitForTheDeadlineAndComeFromEveryShard) {
    FetchRequest request = from({0, 0, 0, 0}, 1000);
    request.min_bytes = 100'000;
    produce(0, "a");
    const Duration before = world_.now();
    const FetchResponse response = ask_during(13, request, [&] { produce(1, "b"); });
    EXPECT_GE(world_.now() - before, 1s);
    EXPECT_EQ(records_of(response),
              (std::map<int32_t, Values>{{0, {"a"}}, {1, {"b"}}, {2, {}}, {3, {}}}));
}

TEST_F(FetchSessionTest, AStandingPollHearsThatItsTopicIsGone) {
    (void)open({0, 0, 0, 0});
    idle();
    const FetchResponse gone = ask_during(13, next(500), [&] {
        protocol::DeleteTopicsRequest topics;
        topics.topics.push_back({"t", {}});
        EXPECT_EQ(ask(*writer_, 6, topics).responses.at(0).error_code, 0);
    });
    EXPECT_NE(gone.responses.at(0).partitions.at(0).error_code, 0);
}

TEST_F(FetchSessionTest, AStandingPollKeepsTheRulesOfItsSession) {
    (void)open({0, 0, 0, 0});
    idle();
    --epoch_;
    EXPECT_EQ(ask(*raw_, 13, next(500)).error_code, 71) << "the same epoch twice";
    idle();
    FetchRequest closing = fetch_request(13, "t", id_, {{0, 0}});
    closing.session_id = session_;
    // A session is known on one shard; connections go round.
    std::vector<std::unique_ptr<test::RawClient>> others;
    for (int i = 0; i < 8; ++i) (void)ask(*others.emplace_back(client()), 13, closing);
    EXPECT_EQ(ask(*raw_, 13, next(500)).error_code, 70) << "closed on another connection";
}

TEST_F(FetchSessionTest, AStandingPollDoesNotHoldAStopUp) {
    (void)open({0, 0, 0, 0});
    idle();
    const Duration before = world_.now();
    stop();
    EXPECT_LT(world_.now() - before, 5s);
    ASSERT_TRUE(start());
}

}  // namespace
}  // namespace ottla
