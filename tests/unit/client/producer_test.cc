// SPDX-License-Identifier: Apache-2.0
// The idempotent producer, alone and at a broker in the simulated world.
#include "client/producer.h"

#include "client/sequencer.h"
#include "protocol/alter_client_quotas.h"
#include "tests/sim/network.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla::client {
namespace {

using namespace std::chrono_literals;

class SequencerTest : public testing::Test {
protected:
    using Numbers = std::pair<int, int>;

    /// The epoch and the sequence of an attempt with three records.
    Numbers send(int32_t index, ErrorCode result) {
        const TopicPartition partition{"t", PartitionIndex{index}};
        const Sequencer::Stamp stamp = sequencer_.stamp(partition);
        sequencer_.on_result(partition, result, 3);
        return {stamp.epoch.value(), stamp.sequence};
    }

    Sequencer sequencer_{ProducerId{7}, ProducerEpoch{0}};
};

TEST_F(SequencerTest, OnlyAStoredBatchUsesUpItsSequence) {
    EXPECT_EQ(send(0, ErrorCode::invalid_record), Numbers(0, 0));
    EXPECT_EQ(send(0, ErrorCode::network_exception), Numbers(0, 0));
    EXPECT_EQ(send(0, ErrorCode::none), Numbers(0, 0));
    EXPECT_EQ(send(0, ErrorCode::message_too_large), Numbers(0, 3));
    EXPECT_EQ(send(0, ErrorCode::none), Numbers(0, 3));
    EXPECT_EQ(send(1, ErrorCode::none), Numbers(0, 0));
}

TEST_F(SequencerTest, ARejectedBatchThatMayBeStoredRestartsOnlyItsPartition) {
    send(0, ErrorCode::none);
    send(1, ErrorCode::none);
    send(0, ErrorCode::request_timed_out);
    send(0, ErrorCode::message_too_large);
    EXPECT_EQ(send(0, ErrorCode::none), Numbers(1, 0));
    EXPECT_EQ(send(1, ErrorCode::out_of_order_sequence_number), Numbers(0, 3));
    EXPECT_EQ(send(1, ErrorCode::none), Numbers(1, 0));
}

TEST_F(SequencerTest, ATrimmedPartitionNeverRepeatsAStamp) {
    send(0, ErrorCode::none);
    send(1, ErrorCode::none);
    sequencer_.trim(2);
    EXPECT_EQ(send(0, ErrorCode::none), Numbers(0, 3));
    sequencer_.trim(1);
    EXPECT_EQ(send(0, ErrorCode::none), Numbers(1, 0));
    EXPECT_EQ(send(1, ErrorCode::none), Numbers(1, 0));
}

TEST_F(SequencerTest, TheEpochDoesNotOverflow) {
    sequencer_ = {ProducerId{7}, ProducerEpoch{INT16_MAX - 1}};
    send(0, ErrorCode::none);
    send(1, ErrorCode::unknown_producer_id);
    sequencer_.trim(0);
    EXPECT_EQ(sequencer_.epochs_left(), 0);
}

class ProducerTest : public test::BrokerWorld, public RetryObserver {
protected:
    using Values = std::vector<std::string>;

    void SetUp() override {
        ASSERT_TRUE(start());
        raw_ = client();
        id_ = create_topic(*raw_, "t", 1);
        client_ =
            std::make_unique<Client>(laptop_.ports(0), std::vector<Endpoint>{{"server", 9092}});
    }
    void TearDown() override {
        sim::run(world_, laptop_.runtime(0), client_->close());
        stop();
    }
    void trying_again(const Error& /*why*/, Duration /*so_far*/) override {
        ++retries_;
        world_.network().heal_all();
    }
    Instant after(Duration span) { return laptop_.runtime(0).now() + span; }
    Result<Offset> append(Producer& producer, std::string value, Duration timeout = 20s) {
        return run(producer.append("t", 0, {{.value = std::move(value)}}, after(timeout)));
    }
    /// The broker stores the batch, but its response does not arrive.
    void give_up(Producer& producer, std::string value) {
        world_.network().block("server", "laptop");
        EXPECT_FALSE(append(producer, std::move(value), 1s));
        world_.network().heal_all();
    }
    Values stored() {
        const auto fetched = ask(*raw_, 13, fetch_request(13, "t", id_, {{0, 0}}));
        return values_of(fetched.responses.at(0).partitions.at(0).records);
    }

    std::unique_ptr<test::RawClient> raw_;
    Uuid id_;
    std::unique_ptr<Client> client_;
    int retries_ = 0;
};

TEST_F(ProducerTest, ABatchWhoseResponseIsLostIsStoredOnce) {
    Producer producer(*client_, {.request_timeout = 1s, .observer = this});
    EXPECT_EQ(append(producer, "a"), Offset{0});
    world_.network().block("server", "laptop");
    EXPECT_EQ(append(producer, "b"), Offset{1});
    EXPECT_GT(retries_, 0);
    EXPECT_EQ(stored(), (Values{"a", "b"}));
}

TEST_F(ProducerTest, TheBatchAfterOneThatWasGivenUpIsNotTakenForItsRetry) {
    Producer producer(*client_, {});
    EXPECT_EQ(append(producer, "a"), Offset{0});
    give_up(producer, "b");
    EXPECT_EQ(append(producer, "c"), Offset{2});
    EXPECT_EQ(stored(), (Values{"a", "b", "c"}));
}

TEST_F(ProducerTest, ATimeoutUnderAQuotaNamesIt) {
    protocol::AlterClientQuotasRequest quota;
    quota.entries.push_back({{{"client-id", "ottla"}}, {{"producer_byte_rate", 1000, false}}});
    ASSERT_EQ(ask(*raw_, 1, quota).entries.at(0).error_code, 0);
    Producer producer(*client_, {});
    EXPECT_EQ(append(producer, std::string(50'000, 'x')), Offset{0});
    const Result<Offset> late = append(producer, "a", 5s);
    ASSERT_FALSE(late);
    EXPECT_TRUE(late.error().detail.contains("a quota has throttled")) << late.error().detail;
}

TEST_F(ProducerTest, ARejectedBatchDoesNotEndATransaction) {
    Producer producer(*client_, {.transactional_id = "tx"});
    EXPECT_EQ(append(producer, "a"), Offset{0});
    const Result<Offset> large = append(producer, std::string(2'000'000, 'x'));
    EXPECT_EQ(large ? ErrorCode::none : large.error().code, ErrorCode::message_too_large);
    EXPECT_EQ(append(producer, "b"), Offset{1});
    EXPECT_TRUE(run(producer.commit(after(10s))));
}

}  // namespace
}  // namespace ottla::client
