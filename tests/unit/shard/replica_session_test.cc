// SPDX-License-Identifier: Apache-2.0
#include "shard/replica_session.h"

#include <gtest/gtest.h>

namespace ottla::broker {
namespace {

const PartitionKey kFirst{Uuid{{1}}, PartitionIndex{0}};
const PartitionKey kSecond{Uuid{{1}}, PartitionIndex{1}};
const PartitionKey kThird{Uuid{{2}}, PartitionIndex{0}};

ReplicaSession::Position from(int64_t offset, int32_t epoch = 1) {
    return {Offset{offset}, LeaderEpoch{epoch}, LeaderEpoch{epoch}, Offset{0}};
}

class ReplicaSessionTest : public testing::Test {
protected:
    /// What the next request names: "topic-partition@offset", and "-topic-partition" for what is forgotten.
    std::string fill_request() {
        request = {};
        session.fill_request(request, 1000);
        std::string text =
            std::to_string(request.session_id) + "/" + std::to_string(request.session_epoch);
        for (const auto& topic : request.topics) {
            for (const auto& one : topic.partitions) {
                text += " " + std::to_string(topic.topic_id.bytes[0]) + "-" +
                        std::to_string(one.partition) + "@" + std::to_string(one.fetch_offset);
            }
        }
        for (const auto& topic : request.forgotten_topics_data) {
            for (const int32_t index : topic.partitions) {
                text +=
                    " -" + std::to_string(topic.topic_id.bytes[0]) + "-" + std::to_string(index);
            }
        }
        return text;
    }
    void reply(int32_t id, ErrorCode code = ErrorCode::none) {
        protocol::FetchResponse response;
        response.session_id = id;
        response.error_code = wire_code(code);
        session.take_response(response);
    }

    ReplicaSession session;
    protocol::FetchRequest request;
};

TEST_F(ReplicaSessionTest, ARepeatedPartitionIsForgottenAndAddedAgain) {
    session.wants(kFirst, from(5));
    session.wants(kSecond, from(7));
    fill_request();
    reply(9);
    session.repeat(kFirst);
    session.repeat(kSecond);
    session.repeat(kThird);
    session.wants(kSecond, from(8));
    EXPECT_TRUE(session.is_repeating());
    EXPECT_EQ(fill_request(), "9/1 1-1@8 -1-0");
    reply(9);
    EXPECT_FALSE(session.is_repeating());
    EXPECT_EQ(fill_request(), "9/2 1-0@5");
    reply(9);
    EXPECT_EQ(fill_request(), "9/3");
}

TEST_F(ReplicaSessionTest, NamesEverythingOnceAndThenWhatChanged) {
    session.wants(kFirst, from(5));
    session.wants(kSecond, from(6));
    session.wants(kThird, from(7));
    EXPECT_EQ(fill_request(), "0/0 1-0@5 1-1@6 2-0@7");
    EXPECT_EQ(request.topics.size(), 2U);
    reply(9);
    EXPECT_EQ(fill_request(), "9/1");
    reply(9);
    session.wants(kSecond, from(8));
    session.wants(kThird, from(7));
    EXPECT_EQ(fill_request(), "9/2 1-1@8");
}

TEST_F(ReplicaSessionTest, APartitionThatRestsIsForgottenAndComesBack) {
    session.wants(kFirst, from(5));
    session.wants(kSecond, from(6));
    fill_request();
    reply(9);
    session.rests(kFirst);
    EXPECT_TRUE(session.has_changed());
    EXPECT_EQ(fill_request(), "9/1 -1-0");
    reply(9);
    session.wants(kFirst, from(6));
    EXPECT_EQ(fill_request(), "9/2 1-0@6");
    reply(9);
    session.rests(kFirst);
    session.wants(kFirst, from(7));
    EXPECT_EQ(fill_request(), "9/3 1-0@7") << "it synced before the next request";
}

TEST_F(ReplicaSessionTest, BeginsAnewWhenTheLeaderHasForgottenIt) {
    session.wants(kFirst, from(5));
    fill_request();
    reply(9);
    fill_request();
    reply(0, ErrorCode::fetch_session_id_not_found);
    EXPECT_EQ(fill_request(), "0/0 1-0@5");
}

TEST_F(ReplicaSessionTest, LetsGoOfTheOldSessionAfterABrokenConnection) {
    session.wants(kFirst, from(5));
    fill_request();
    reply(9);
    fill_request();
    session.broke();
    EXPECT_EQ(fill_request(), "9/0 1-0@5");
}

TEST_F(ReplicaSessionTest, ALeaderWithoutRoomForSessionsIsAskedForEverything) {
    session.wants(kFirst, from(5));
    session.wants(kSecond, from(6));
    fill_request();
    reply(0);
    session.rests(kSecond);
    EXPECT_EQ(fill_request(), "0/0 1-0@5");
}

}  // namespace
}  // namespace ottla::broker
