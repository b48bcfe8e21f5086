// SPDX-License-Identifier: Apache-2.0
#include "raft/wire.h"

#include <gtest/gtest.h>

#include "protocol/codec.h"
#include "protocol/fetch.h"

namespace ottla::raft {
namespace {

const std::string kCluster = "the-cluster";
const VoterKey kOne{BrokerId{1}, Uuid{{1}}};
const VoterKey kTwo{BrokerId{2}, Uuid{{2}}};
const KnownLeader kLeader{BrokerId{1}, LeaderEpoch{7}, {{"CONTROLLER", "one", 9093}}};

/// As another node reads it.
template <class Message>
Message received(const Message& message) {
    const EncodedRequest encoded = encode_request(message, kCluster);
    const auto request = decode_request(encoded.key, encoded.version, encoded.body, kCluster);
    EXPECT_TRUE(request) << request.error().detail;
    return std::get<Message>(*request);
}

/// As the node reads it that asked.
template <class Message>
Message answered(const Request& asked, const Message& reply) {
    const EncodedRequest encoded = encode_request(asked, kCluster);
    const Buffer body = encode_reply(encoded.key, encoded.version, reply);
    const auto read = decode_reply(asked, encoded.version, body);
    EXPECT_TRUE(read) << read.error().detail;
    return std::get<Message>(*read);
}

TEST(RaftWire, AVoteIsAskedForAndGiven) {
    const VoteRequest asked{LeaderEpoch{7}, kOne, {LeaderEpoch{6}, Offset{90}}, true, kTwo};
    const VoteRequest vote = received(asked);
    EXPECT_EQ(vote.epoch, LeaderEpoch{7});
    EXPECT_EQ(vote.candidate, kOne);
    EXPECT_EQ(vote.log, (LogEnd{LeaderEpoch{6}, Offset{90}}));
    EXPECT_TRUE(vote.pre_vote);
    EXPECT_EQ(vote.voter, kTwo);

    const VoteAnswer answer = answered(asked, VoteAnswer{{ErrorCode::none, kLeader}, true});
    EXPECT_TRUE(answer.granted);
    EXPECT_EQ(answer.leader.id, BrokerId{1});
    EXPECT_EQ(answer.leader.endpoints.at(0).host, "one");
}

TEST(RaftWire, ALeaderComesAndGoes) {
    const BeginEpochRequest begin = received(BeginEpochRequest{kLeader, kTwo});
    EXPECT_EQ(begin.leader, kLeader);
    EXPECT_EQ(begin.voter, kTwo);
    const EndEpochRequest end = received(EndEpochRequest{kLeader, {kTwo, kOne}});
    EXPECT_EQ(end.leader, kLeader);
    EXPECT_EQ(end.successors, (std::vector<VoterKey>{kTwo, kOne}));
    const Answer answer = answered(end, Answer{ErrorCode::fenced_leader_epoch, kLeader});
    EXPECT_EQ(answer.error, ErrorCode::fenced_leader_epoch);
    EXPECT_EQ(answer.leader.epoch, LeaderEpoch{7});
}

TEST(RaftWire, AFollowerReadsWholeBatches) {
    FetchRequest asked;
    asked.epoch = LeaderEpoch{7};
    asked.replica = kTwo;
    asked.log = {LeaderEpoch{6}, Offset{90}};
    asked.high_watermark = Offset{80};
    asked.max_wait = std::chrono::milliseconds(500);
    const FetchRequest fetch = received(asked);
    EXPECT_EQ(fetch.replica, kTwo);
    EXPECT_EQ(fetch.log, asked.log);
    EXPECT_EQ(fetch.high_watermark, Offset{80});
    EXPECT_EQ(fetch.max_wait, asked.max_wait);

    const std::vector<VersionedRecord> nothing{{protocol::NoOpRecord{}, 0}};
    FetchAnswer told;
    told.leader = kLeader;
    told.high_watermark = Offset{91};
    told.batches = {encode_batch(Offset{90}, LeaderEpoch{7}, WallTime{1}, nothing),
                    encode_batch(Offset{91}, LeaderEpoch{7}, WallTime{2}, nothing)};
    const FetchAnswer answer = answered(asked, told);
    EXPECT_EQ(answer.batches, told.batches);
    EXPECT_EQ(answer.high_watermark, Offset{91});
    EXPECT_FALSE(answer.diverging);
    EXPECT_FALSE(answer.snapshot);
}

TEST(RaftWire, AFollowerHearsWhereItsLogIsOfNoUse) {
    FetchAnswer told;
    told.diverging = LogEnd{LeaderEpoch{5}, Offset{70}};
    EXPECT_EQ(answered(FetchRequest{}, told).diverging, told.diverging);
    told.diverging.reset();
    told.snapshot = SnapshotId{Offset{60}, LeaderEpoch{4}};
    EXPECT_EQ(answered(FetchRequest{}, told).snapshot, told.snapshot);

    SnapshotRequest asked;
    asked.id = *told.snapshot;
    asked.position = 100;
    EXPECT_EQ(received(asked).id, asked.id);
    EXPECT_EQ(received(asked).position, 100);
    SnapshotAnswer piece;
    piece.id = asked.id;
    piece.size = 103;
    piece.position = 100;
    piece.bytes = Buffer::copy_of("end");
    const SnapshotAnswer answer = answered(asked, piece);
    EXPECT_EQ(answer.bytes, piece.bytes);
    EXPECT_EQ(answer.size, 103);
}

TEST(RaftWire, OtherClustersAndPartitionsAreRefused) {
    const EncodedRequest vote = encode_request(VoteRequest{}, "another-cluster");
    const auto foreign = decode_request(vote.key, vote.version, vote.body, kCluster);
    ASSERT_FALSE(foreign);
    EXPECT_EQ(foreign.error().code, ErrorCode::inconsistent_cluster_id);
    const Buffer refusal = encode_refusal(vote.key, vote.version, foreign.error().code);
    const auto read = decode_reply(VoteRequest{}, vote.version, refusal);
    ASSERT_TRUE(read);
    EXPECT_EQ(std::get<VoteAnswer>(*read).error, ErrorCode::inconsistent_cluster_id);

    protocol::FetchRequest orders;
    orders.topics.emplace_back().partitions.emplace_back();
    const auto other = decode_request(protocol::ApiKey::fetch, 17,
                                      protocol::encode(17, orders).flatten(), kCluster);
    ASSERT_FALSE(other);
    EXPECT_EQ(other.error().code, ErrorCode::invalid_request);
}

TEST(RaftWire, DamagedRecordsAreNoAnswer) {
    const std::vector<VersionedRecord> nothing{{protocol::NoOpRecord{}, 0}};
    const Buffer batch = encode_batch(Offset{0}, LeaderEpoch{1}, WallTime{1}, nothing);
    std::vector<std::byte> bytes(batch.span().begin(), batch.span().end());
    bytes.back() ^= std::byte{1};
    FetchAnswer told;
    told.batches = {Buffer::copy_of(bytes)};
    const Buffer body = encode_reply(protocol::ApiKey::fetch, 18, told);
    EXPECT_FALSE(decode_reply(FetchRequest{}, 18, body));
}

}  // namespace
}  // namespace ottla::raft
