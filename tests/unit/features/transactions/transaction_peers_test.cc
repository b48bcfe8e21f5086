// SPDX-License-Identifier: Apache-2.0
// Transactions over several brokers, with a scripted one on the other side.
// Covers features/transactions/transaction_peers.
#include "features/transactions/transaction_peers.h"

#include <gtest/gtest.h>

#include "config/internal_topic_names.h"
#include "features/transactions/transaction_calls.h"
#include "features/transactions/transaction_coordinators.h"
#include "protocol/add_partitions_to_txn.h"
#include "protocol/write_txn_markers.h"
#include "tests/unit/peers/scripted_peer.h"
#include "tests/unit/server/served_shard.h"

namespace ottla::server {
namespace {

using coordinator::AddAsk;
using coordinator::TransactionAnswer;
using protocol::AddPartitionsToTxnRequest;
using protocol::WriteTxnMarkersRequest;

const Endpoint kAddress{"machine", 9192};

/// Broker 2. Partition 7 belongs to no transaction, and takes no marker.
class OtherBroker final : public peers::ScriptedPeer {
public:
    explicit OtherBroker(Ports ports) : ScriptedPeer(ports, kAddress) {}

    std::vector<AddPartitionsToTxnRequest> questions;
    std::vector<WriteTxnMarkersRequest> orders;
    bool hangs_up = false;

private:
    static constexpr int32_t kStranger = 7;

    [[nodiscard]] std::vector<ApiVersion> versions() const override {
        return {{.api_key = 24, .min_version = 0, .max_version = 5},
                {.api_key = 27, .min_version = 1, .max_version = 2}};
    }
    Chain answer(const protocol::RequestHeader& header, const Buffer& body) override {
        if (hangs_up) return {};
        const int16_t version = header.request_api_version;
        if (header.request_api_key == 24) {
            questions.push_back(protocol::decode<AddPartitionsToTxnRequest>(body, version).value());
            return protocol::response_frame(header.correlation_id, version,
                                            answer_to(questions.back()));
        }
        orders.push_back(protocol::decode<WriteTxnMarkersRequest>(body, version).value());
        return protocol::response_frame(header.correlation_id, version, answer_to(orders.back()));
    }
    static protocol::AddPartitionsToTxnResponse answer_to(const AddPartitionsToTxnRequest& asked) {
        protocol::AddPartitionsToTxnResponse response;
        for (const auto& transaction : asked.transactions) {
            auto& result = response.results_by_transaction.emplace_back();
            result.transactional_id = transaction.transactional_id;
            for (const auto& topic : transaction.topics) {
                auto& of_topic = result.topic_results.emplace_back();
                of_topic.name = topic.name;
                for (const int32_t partition : topic.partitions) {
                    const auto code = partition == kStranger ? ErrorCode::transaction_abortable
                                                             : ErrorCode::none;
                    of_topic.results_by_partition.push_back({partition, wire_code(code)});
                }
            }
        }
        return response;
    }
    static protocol::WriteTxnMarkersResponse answer_to(const WriteTxnMarkersRequest& ordered) {
        protocol::WriteTxnMarkersResponse response;
        for (const auto& marker : ordered.markers) {
            auto& result = response.markers.emplace_back();
            result.producer_id = marker.producer_id;
            for (const auto& topic : marker.topics) {
                auto& of_topic = result.topics.emplace_back();
                of_topic.name = topic.name;
                for (const int32_t partition : topic.partition_indexes) {
                    const auto code = partition == kStranger ? ErrorCode::not_leader_or_follower
                                                             : ErrorCode::none;
                    of_topic.partitions.push_back({partition, wire_code(code)});
                }
            }
        }
        return response;
    }
};

class TransactionPeersTest : public ServedShardTest {
protected:
    broker::TransactionCoordinators& coordinators() {
        return feature_of<broker::TransactionCoordinators>(protocol::ApiKey::end_txn);
    }
    void SetUp() override {
        ServedShardTest::SetUp();
        auto broker = std::make_shared<metadata::Broker>();
        broker->id = BrokerId{2};
        broker->fenced = false;
        broker->endpoints = {{"PLAINTEXT", kAddress.host, kAddress.port}};
        image_.brokers = image_.brokers.with(broker->id, broker);
        // Broker 2 coordinates every transaction, and leads all partitions of `there`.
        const std::string transactions(broker::kTransactionTopic);
        add_led_by_other(transactions, Uuid{{2}}, 1);
        add_led_by_other("there", Uuid{{3}}, 8);
        publish();
        bench_.runtime().spawn(other_.serve());
    }
    void add_led_by_other(const std::string& name, const Uuid& id, int32_t partitions) {
        metadata::Partition partition;
        partition.replicas = partition.isr = {BrokerId{2}};
        partition.leader = BrokerId{2};
        metadata::Topic topic;
        topic.name = name;
        topic.id = id;
        const auto shared_partition = std::make_shared<const metadata::Partition>(partition);
        for (int32_t index = 0; index < partitions; ++index) {
            topic.partitions = topic.partitions.with(PartitionIndex{index}, shared_partition);
        }
        const auto shared = std::make_shared<const metadata::Topic>(topic);
        image_.topics = image_.topics.with(name, shared);
        image_.topics_by_id = image_.topics_by_id.with(id, shared);
    }
    static AddAsk question(const std::string& id, int32_t partition) {
        return {.id = id,
                .producer = {ProducerId{5}, ProducerEpoch{1}},
                .partitions = {{"t", {partition}}},
                .verifies = true};
    }
    broker::MarkerItem marker(const std::string& topic, int32_t partition, int64_t producer = 5) {
        return {{image_.topic(topic)->id, PartitionIndex{partition}},
                {ProducerId{producer}, ProducerEpoch{1}, {true, 3}, 2}};
    }

    OtherBroker other_{ports()};
};

TEST_F(TransactionPeersTest, WhoLeadsAPartitionAsksTheCoordinatorWhereverItIs) {
    const TransactionAnswer known =
        bench_.run(broker::ask_anywhere(coordinators(), question("a", 0)));
    EXPECT_EQ(known, TransactionAnswer{});
    const TransactionAnswer stranger =
        bench_.run(broker::ask_anywhere(coordinators(), question("a", 7)));
    EXPECT_EQ(stranger.error, ErrorCode::none);
    EXPECT_EQ(stranger.missing, (coordinator::PartitionNames{{"t", {7}}}));
    ASSERT_EQ(other_.questions.size(), 2U);
    EXPECT_TRUE(other_.questions[0].transactions.at(0).verify_only);

    other_.hangs_up = true;
    const TransactionAnswer lost =
        bench_.run(broker::ask_anywhere(coordinators(), question("a", 0)));
    EXPECT_EQ(lost.error, ErrorCode::not_coordinator);
}

TEST_F(TransactionPeersTest, QuestionsThatWaitForAnAnswerTravelTogether) {
    std::vector<Task<TransactionAnswer>> asking;
    for (const char* id : {"a", "b", "c", "b", "d"}) {
        asking.push_back(broker::ask_anywhere(coordinators(), question(id, 0)));
    }
    const auto answers = bench_.run(when_all(bench_.runtime(), std::move(asking)));
    for (const TransactionAnswer& answer : answers) EXPECT_EQ(answer, TransactionAnswer{});
    // Two questions about one transaction are never in one request.
    size_t asked = 0;
    for (const auto& request : other_.questions) asked += request.transactions.size();
    EXPECT_EQ(asked, 5U);
    EXPECT_LE(other_.questions.size(), 3U);
}

TEST_F(TransactionPeersTest, MarkersGoToWhoLeadsAndEachAnswerToItsPlace) {
    broker::TransactionPeers& peers = coordinators().peers();
    const auto codes = bench_.run(peers.write_markers(
        {marker("there", 7), marker("t", 0), marker("there", 1), marker("there", 2, 6)}));
    ASSERT_EQ(codes.size(), 4U);
    EXPECT_EQ(codes[0], ErrorCode::not_leader_or_follower);
    EXPECT_EQ(codes[1], ErrorCode::none) << "led here";
    EXPECT_EQ(codes[2], ErrorCode::none);
    EXPECT_EQ(codes[3], ErrorCode::none);
    ASSERT_EQ(other_.orders.size(), 1U);
    const auto& markers = other_.orders[0].markers;
    ASSERT_EQ(markers.size(), 2U) << "one for each producer";
    EXPECT_EQ(markers[0].topics.at(0).partition_indexes, (std::vector{7, 1}));
    EXPECT_TRUE(markers[0].transaction_result);
    EXPECT_EQ(markers[0].coordinator_epoch, 3);
    EXPECT_EQ(markers[0].transaction_version, 2);

    other_.hangs_up = true;
    const auto lost = bench_.run(peers.write_markers({marker("there", 1)}));
    EXPECT_EQ(lost, std::vector{ErrorCode::request_timed_out});
}

}  // namespace
}  // namespace ottla::server
