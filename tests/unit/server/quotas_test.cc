// SPDX-License-Identifier: Apache-2.0
// Quotas as a client meets them: what it is told, what it gets, and what it pays for. A pause that was told is also
// the answer's, and connection_test shows that the connection keeps to it. covers server/charge
#include "features/fetch/apis.h"
#include "features/produce/apis.h"
#include "protocol/fetch.h"
#include "records/records.h"
#include "tests/unit/server/served_shard.h"

namespace ottla::server {
namespace {

using namespace std::chrono_literals;

class QuotasTest : public ServedShardTest {
protected:
    void SetUp() override {
        ServedShardTest::SetUp();
        header_.client_id = "app";
        header_.request_api_version = 13;
    }
    void limit(std::string_view key, double bytes) {
        metadata::Quotas quotas;
        quotas.emplace(key, bytes);
        image_.client_quotas =
            image_.client_quotas.with(metadata::QuotaEntity{{"client-id", "app"}},
                                      std::make_shared<const metadata::Quotas>(std::move(quotas)));
        publish();
    }
    /// A batch of some bytes more than `size`; what the producer is told.
    int32_t produce(size_t size) {
        Codecs codecs;
        BatchBuilder builder(codecs, {});
        builder.append(WallTime{1000}, std::nullopt, as_bytes(std::string(size, 'x')));
        protocol::ProduceRequest request;
        request.acks = 1;
        request.topic_data.push_back(
            {.topic_id = Uuid{{1}}, .partition_data = {{0, *builder.finish()}}});
        const Buffer body = protocol::encode(13, request).flatten();
        const Answer answer =
            bench_.run(serve_produce(context_of(protocol::ApiKey::produce), body));
        Buffer frame = answer.frame.flatten();
        protocol::Reader in(frame.slice(4, frame.size() - 4));
        EXPECT_TRUE(protocol::decode_response_header(in, protocol::ApiKey::produce, 13));
        protocol::ProduceResponse response;
        EXPECT_TRUE(protocol::decode(in, 13, response));
        EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
        EXPECT_EQ(answer.pause, std::chrono::milliseconds(response.throttle_time_ms));
        return response.throttle_time_ms;
    }
    protocol::FetchResponse fetch(int64_t from, int32_t session_epoch = -1, int32_t session = 0) {
        protocol::FetchRequest request;
        request.max_bytes = 1 << 20;
        request.session_id = session;
        request.session_epoch = session_epoch;
        protocol::FetchRequest::FetchPartition partition;
        partition.fetch_offset = from;
        partition.partition_max_bytes = 1 << 20;
        request.topics.push_back({.topic_id = Uuid{{1}}, .partitions = {partition}});
        const Buffer body = protocol::encode(13, request).flatten();
        const Buffer frame =
            bench_.run(serve_fetch(context_of(protocol::ApiKey::fetch), body)).frame.flatten();
        protocol::Reader in(frame.slice(4, frame.size() - 4));
        EXPECT_TRUE(protocol::decode_response_header(in, protocol::ApiKey::fetch, 13));
        protocol::FetchResponse response;
        EXPECT_TRUE(protocol::decode(in, 13, response));
        return response;
    }
    static size_t bytes_of(const protocol::FetchResponse& response) {
        if (response.responses.empty()) return 0;
        return response.responses[0].partitions.at(0).records->size();
    }
    void wait(Duration span) { bench_.world.run_for(span); }
};

TEST_F(QuotasTest, AConsumerGetsNothingWhileItHasToPauseAndMissesNothing) {
    for (int i = 0; i < 3; ++i) (void)produce(4000);
    limit("consumer_byte_rate", 1000);
    const auto opened = fetch(0, 0);  // Two batches are all that ten seconds have room for.
    EXPECT_EQ(opened.throttle_time_ms, 0);
    EXPECT_GT(bytes_of(opened), 8000U);
    EXPECT_LT(bytes_of(opened), 10'000U);
    const auto paused = fetch(2, 1, opened.session_id);
    EXPECT_GT(paused.throttle_time_ms, 2000);
    EXPECT_EQ(paused.session_id, opened.session_id);
    EXPECT_TRUE(paused.responses.empty());
    wait(std::chrono::milliseconds(paused.throttle_time_ms) + 11s);
    const auto later = fetch(2, 2, opened.session_id);
    EXPECT_EQ(later.throttle_time_ms, 0);
    EXPECT_GT(bytes_of(later), 4000U);
}

TEST_F(QuotasTest, ABatchBeyondTheQuotaComesOnceAndIsPaidForAfterwards) {
    (void)produce(50'000);
    (void)produce(10);
    limit("consumer_byte_rate", 1000);
    const auto large = fetch(0);
    EXPECT_GT(bytes_of(large), 50'000U);
    EXPECT_GT(large.throttle_time_ms, 39'000);
    const auto small = fetch(1);
    EXPECT_EQ(bytes_of(small), 0U);
    EXPECT_GT(small.throttle_time_ms, 39'000);
}

}  // namespace
}  // namespace ottla::server
