// SPDX-License-Identifier: Apache-2.0
// Quotas from AlterClientQuotas to the client that feels them, at a whole broker.
#include "protocol/alter_client_quotas.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla {
namespace {

using namespace std::chrono_literals;

class QuotaRequestsTest : public test::BrokerWorld {
protected:
    void SetUp() override {
        ASSERT_TRUE(start());
        raw_ = client();
    }
    void TearDown() override { stop(); }

    /// By default for every client id; that of this client is "raw".
    void limit(const std::string& key, double value, const std::optional<std::string>& client_id = {}) {
        protocol::AlterClientQuotasRequest request;
        auto& entry = request.entries.emplace_back();
        entry.entity.push_back({"client-id", client_id});
        entry.ops.push_back({key, value, false});
        const auto response = ask(*raw_, 1, request);
        ASSERT_EQ(response.entries.at(0).error_code, 0)
            << response.entries[0].error_message.value_or("");
    }

    std::unique_ptr<test::RawClient> raw_;
};

TEST_F(QuotaRequestsTest, AProducerPausesForAsLongAsItWasTold) {
    const Uuid id = create_topic(*raw_, "t", 1);
    limit("producer_byte_rate", 1000);
    const auto request =
        produce_request(13, "", id, 0, batch_of({std::string(12'000, 'x')}), int16_t{1});
    const int32_t pause = ask(*raw_, 13, request).throttle_time_ms;
    EXPECT_GT(pause, 2000);
    const Duration before = world_.now();
    EXPECT_GT(ask(*raw_, 13, request).throttle_time_ms, pause);
    // The network's part of both answers differs.
    EXPECT_GE(world_.now() - before + 100ms, std::chrono::milliseconds(pause));
}

TEST_F(QuotaRequestsTest, AProducerIsHeardAndThenToldToPause) {
    const Uuid id = create_topic(*raw_, "t", 1);
    const auto produce = [&](size_t size) {
        const auto response =
            ask(*raw_, 13, produce_request(13, "", id, 0, batch_of({std::string(size, 'x')}), int16_t{1}));
        EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
        return response.throttle_time_ms;
    };
    limit("producer_byte_rate", 1000, "other");
    EXPECT_EQ(produce(50'000), 0);
    limit("producer_byte_rate", 1000, "raw");
    EXPECT_EQ(produce(9000), 0);
    const int32_t pause = produce(6000);
    EXPECT_GT(pause, 5000);
    EXPECT_LT(pause, 6000);
}

TEST_F(QuotaRequestsTest, PipelinedRequestsDoNotOvershootTheByteRate) {
    limit("producer_byte_rate", 1000);
    for (const int16_t acks : std::vector<int16_t>{-1, 0}) {
        const Uuid id = create_topic(*raw_, "t" + std::to_string(acks), 1);
        const auto request = produce_request(13, "", id, 0, batch_of({std::string(6000, 'x')}), acks);
        Chain frames;
        for (int32_t i = 0; i < 8; ++i) frames.append(protocol::request_frame(i, "raw", 13, request));
        const auto producer = client();
        ASSERT_TRUE(run(producer->send(Chain(frames.flatten()))));
        const auto stored = [&](int64_t from) {
            const auto response = ask(*raw_, 13, fetch_request(13, "", id, {{0, from}}));
            return response.responses.at(0).partitions.at(0).high_watermark;
        };
        world_.run_for(1s);
        EXPECT_EQ(stored(2), 2) << "the second one exceeds the burst of ten seconds";
        world_.run_for(70s);
        EXPECT_EQ(stored(8), 8);
        producer->close();
    }
}

TEST_F(QuotaRequestsTest, TopicsBeyondTheRateOfChangesAreRefused) {
    limit("controller_mutation_rate", 1);
    const auto create = [this](const std::string& name, int16_t version) {
        protocol::CreateTopicsRequest request;
        request.topics.push_back({name, 13, 1, {}, {}});
        const auto response = ask(*raw_, version, request);
        return std::pair(response.topics.at(0).error_code, response.throttle_time_ms > 0);
    };
    EXPECT_EQ(create("first", 7), std::pair(int16_t{0}, false));
    EXPECT_EQ(create("second", 7), std::pair(int16_t{89}, true));
    EXPECT_EQ(create("second", 5), std::pair(int16_t{0}, true)) << "it does not know that error";
}

}  // namespace
}  // namespace ottla
