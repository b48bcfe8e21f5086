// SPDX-License-Identifier: Apache-2.0
// The controller listener of a broker that is alone: what other nodes and administrators' tools find there.
// covers features/administration/controllers, server/controller_office, server/dispatch.
#include "protocol/api_versions.h"
#include "protocol/broker_heartbeat.h"
#include "protocol/describe_cluster.h"
#include "protocol/describe_quorum.h"
#include "protocol/envelope.h"
#include "protocol/metadata.h"
#include "tests/unit/broker/broker_world.h"
#include "tests/unit/server/served_apis.h"

namespace ottla {
namespace {

using protocol::ApiKey;

class ControllerListenerTest : public test::BrokerWorld {
protected:
    ControllerListenerTest() {
        const auto set = [this](const char* name, const char* value) {
            CHECK(settings_.set(name, value, Settings::Source::file), "it is a setting");
        };
        set("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093");
        set("controller.listener.names", "CONTROLLER");
        const Status started = start();
        CHECK(started, "the broker starts");
    }
    ~ControllerListenerTest() override { stop(); }

    std::unique_ptr<test::RawClient> administrator() {
        auto made = std::make_unique<test::RawClient>(laptop_.ports(0), Endpoint{"server", 9093});
        CHECK(run(made->connect()), "the listener accepts");
        return made;
    }
    /// A client's request as another broker passes it on.
    template <class Request>
    protocol::EnvelopeResponse forward(const Request& request, int16_t version) {
        const int16_t written = std::max(version, Request::kMinVersion);
        protocol::RequestHeader header;
        header.request_api_key = static_cast<int16_t>(Request::kApiKey);
        header.request_api_version = version;
        header.correlation_id = 5;
        protocol::EnvelopeRequest envelope;
        envelope.request_data =
            protocol::request_bytes(header, protocol::encode(written, request).flatten());
        envelope.client_host_address = Buffer::copy_of(std::string_view("\xc0\x00\x02\x07", 4));
        auto raw = administrator();
        return ask(*raw, 0, std::move(envelope));
    }
};

TEST_F(ControllerListenerTest, SaysWhatItServesItself) {
    auto raw = administrator();
    protocol::ApiVersionsRequest request;
    request.client_software_name = "test";
    request.client_software_version = "1";
    const auto answer = ask(*raw, 3, request);
    EXPECT_EQ(answer.api_keys.size(), test::controller_apis().size());
    for (const auto& api : answer.api_keys) {
        EXPECT_TRUE(protocol::find_api(api.api_key)->on_controller) << api.api_key;
    }
    const auto has = [&answer](ApiKey key) {
        return std::ranges::any_of(answer.api_keys, [key](const auto& api) {
            return api.api_key == static_cast<int16_t>(key);
        });
    };
    EXPECT_TRUE(has(ApiKey::envelope));
    EXPECT_FALSE(has(ApiKey::produce));
    EXPECT_FALSE(answer.finalized_features.empty());
}

TEST_F(ControllerListenerTest, NamesTheControllersWhereTheyWereDialled) {
    auto raw = administrator();
    protocol::DescribeClusterRequest request;
    request.endpoint_type = 2;
    const auto answer = ask(*raw, 1, request);
    ASSERT_EQ(answer.error_code, 0);
    EXPECT_EQ(answer.controller_id, 1);
    ASSERT_EQ(answer.brokers.size(), 1U);
    EXPECT_EQ(answer.brokers[0].host, "server");
    EXPECT_EQ(answer.brokers[0].port, 9093);
    request.endpoint_type = 1;
    EXPECT_EQ(ask(*raw, 1, request).error_code, wire_code(ErrorCode::mismatched_endpoint_type));
}

TEST_F(ControllerListenerTest, AnswersAdministratorsWhoAskControllers) {
    auto raw = administrator();
    protocol::DescribeQuorumRequest request;
    request.topics.push_back({"__cluster_metadata", {{0}}});
    const auto answer = ask(*raw, 2, request);
    EXPECT_EQ(answer.error_code, 0);
    EXPECT_EQ(answer.topics.at(0).partitions.at(0).leader_id, 1);
    create_topic(*raw, "made-there", 1);
    const auto metadata = ask(*client(), 12, protocol::MetadataRequest{});
    EXPECT_EQ(metadata.topics.at(0).name, "made-there");
}

TEST_F(ControllerListenerTest, CarriesOutWhatABrokerPassesOn) {
    protocol::CreateTopicsRequest request;
    request.topics.push_back({"passed-on", 1, 1, {}, {}});
    const auto envelope = forward(request, 7);
    ASSERT_EQ(envelope.error_code, 0);
    protocol::Reader in(*envelope.response_data);
    EXPECT_EQ(protocol::decode_response_header(in, ApiKey::create_topics, 7).value(), 5);
    protocol::CreateTopicsResponse response;
    ASSERT_TRUE(protocol::decode(in, 7, response));
    EXPECT_EQ(response.topics.at(0).name, "passed-on");
    EXPECT_EQ(response.topics.at(0).error_code, 0);
}

TEST_F(ControllerListenerTest, AnEnvelopeHoldsOnlyWhatBrokersPassOn) {
    EXPECT_EQ(forward(protocol::MetadataRequest{}, 12).error_code,
              wire_code(ErrorCode::invalid_request));
    EXPECT_EQ(forward(protocol::CreateTopicsRequest{}, 0).error_code,
              wire_code(ErrorCode::unsupported_version));
}

TEST_F(ControllerListenerTest, AHeartbeatOfAnOlderIncarnationIsToldSo) {
    auto raw = administrator();
    protocol::BrokerHeartbeatRequest beat;
    beat.broker_id = 1;
    beat.broker_epoch = 0;
    EXPECT_EQ(ask(*raw, 1, beat).error_code, wire_code(ErrorCode::stale_broker_epoch));
}

TEST_F(ControllerListenerTest, WhatIsNotServedThereEndsTheConnection) {
    auto raw = administrator();
    ASSERT_TRUE(run(raw->send(protocol::request_frame(1, "raw", 12, protocol::MetadataRequest{}))));
    EXPECT_FALSE(run(raw->receive()));
}

}  // namespace
}  // namespace ottla
