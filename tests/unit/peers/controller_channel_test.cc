// SPDX-License-Identifier: Apache-2.0
// The way to the active controller: in this process, over the wire to a scripted one, and from one to
// the other while somebody asks.
#include "peers/controller_channel.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

#include "protocol/broker_heartbeat.h"
#include "protocol/create_topics.h"
#include "protocol/envelope.h"
#include "protocol/principal.h"
#include "tests/sim/machine.h"
#include "tests/unit/peers/scripted_peer.h"

namespace ottla::peers {
namespace {

using namespace std::chrono_literals;
using controller::Asker;
using controller::ControllerAsk;
using protocol::ApiKey;
using protocol::BrokerHeartbeatRequest;
using protocol::CreateTopicsRequest;

constexpr BrokerId kSelf{1};
constexpr BrokerId kOther{2};
const Endpoint kAddress{"machine", 9093};

/// A controller on another node. It answers in turn what `script` says.
class OtherController final : public ScriptedPeer {
public:
    enum class Turn : uint8_t { answer, not_controller, hang_up, slow };

    OtherController(Ports ports, std::vector<Turn> script)
        : ScriptedPeer(ports, kAddress), script_(std::move(script)) {}

    std::vector<protocol::EnvelopeRequest> envelopes;
    std::vector<int16_t> heartbeat_versions;

private:
    [[nodiscard]] std::vector<ApiVersion> versions() const override {
        return {{.api_key = 19, .min_version = 2, .max_version = 6},
                {.api_key = 58, .min_version = 0, .max_version = 0},
                {.api_key = 63, .min_version = 0, .max_version = 1}};
    }

    Chain answer(const protocol::RequestHeader& header, const Buffer& body) override {
        const int32_t id = header.correlation_id;
        CHECK(turn_ < script_.size(), "nobody asks more often than the test expects");
        const Turn turn = script_[turn_++];
        if (turn == Turn::hang_up) return {};
        if (turn == Turn::slow) delay_ = 8s;
        const auto code =
            turn == Turn::not_controller ? ErrorCode::not_controller : ErrorCode::none;
        if (header.request_api_key == 58) return open_envelope(id, body, code);
        if (header.request_api_key == 19) {
            protocol::CreateTopicsResponse made;
            made.topics.emplace_back().name = "made for the broker";
            made.topics.back().error_code = wire_code(code);
            return protocol::response_frame(id, header.request_api_version, made);
        }
        heartbeat_versions.push_back(header.request_api_version);
        protocol::BrokerHeartbeatResponse response;
        response.error_code = wire_code(code);
        response.is_caught_up = true;
        return protocol::response_frame(id, header.request_api_version, response);
    }

    Chain open_envelope(int32_t id, const Buffer& body, ErrorCode code) {
        envelopes.push_back(protocol::decode<protocol::EnvelopeRequest>(body, 0).value());
        protocol::EnvelopeResponse envelope;
        envelope.error_code = wire_code(code);
        if (code == ErrorCode::none) {
            protocol::Reader in(envelopes.back().request_data);
            const auto header = protocol::decode_request_header(in).value();
            protocol::CreateTopicsResponse response;
            response.topics.emplace_back().name = "made over there";
            protocol::Writer out;
            protocol::encode_response_header(out, ApiKey::create_topics, header.request_api_version,
                                             header.correlation_id);
            protocol::encode(out, header.request_api_version, response);
            envelope.response_data = out.finish().flatten();
        }
        return protocol::response_frame(id, 0, envelope);
    }

    const std::vector<Turn> script_;
    size_t turn_ = 0;
};

using Turn = OtherController::Turn;

class ControllerChannelTest : public testing::Test, protected QuorumView {
protected:
    ~ControllerChannelTest() override { bench_.process.kill(); }

    [[nodiscard]] BrokerId active_controller() const override { return active_; }
    Task<Result<Buffer>> answer_here(ControllerAsk ask) override {
        ++asked_here_;
        if (!commits_here_) (void)co_await committed_.wait();
        if (refusals_here_ > 0) {
            --refusals_here_;
            co_return fail(ErrorCode::not_controller, "not yet");
        }
        protocol::CreateTopicsResponse response;
        response.topics.emplace_back().name = "made here";
        co_return protocol::encode(ask.version, response).flatten();
    }

    void other_node(std::vector<Turn> script) {
        other_.emplace(ports(), std::move(script));
        bench_.runtime().spawn(other_->serve());
        peers_.learn({PeerRole::controller, kOther}, kAddress);
        active_ = kOther;
    }

    template <class Request>
    Result<typename Request::Response> ask(const Request& request,
                                           int16_t version = Request::kMaxVersion) {
        Asker asker;
        asker.principal = "alice";
        asker.client_id = "admin";
        asker.host = "10.0.0.7";
        const Instant deadline = bench_.runtime().now() + 10s;
        auto asking = channel_.ask(controller::make_ask(request, asker, version), deadline);
        return controller::read_answer<Request>(bench_.run(std::move(asking)), version);
    }
    std::string make_topic(int16_t version = CreateTopicsRequest::kMaxVersion) {
        const auto made = ask(CreateTopicsRequest{}, version);
        return made ? made->topics.at(0).name : std::string(name_of(made.error().code));
    }
    Ports ports() { return bench_.process.ports(0); }

    sim::Bench bench_{1};
    BrokerId active_ = kNoBroker;
    int asked_here_ = 0;
    int refusals_here_ = 0;
    bool commits_here_ = true;
    Event committed_{bench_.runtime()};
    std::optional<OtherController> other_;
    Peers peers_{ports(), {}};
    ControllerChannel channel_{bench_.runtime(), kSelf, *this, peers_};
};

Task<> send_own_request(Runtime& runtime, ControllerChannel& channel, bool& has_response) {
    (void)co_await runtime.sleep_for(1s);
    Asker self;
    self.is_this_process = true;
    auto sending =
        channel.ask(controller::make_ask(BrokerHeartbeatRequest{}, self), runtime.now() + 5s);
    has_response = (co_await std::move(sending)).has_value();
}

TEST_F(ControllerChannelTest, ASlowForwardedRequestAndTheBrokersOwnDoNotFailEachOther) {
    other_node({Turn::slow, Turn::answer});
    bool has_response = false;
    bench_.runtime().spawn(send_own_request(bench_.runtime(), channel_, has_response));
    EXPECT_EQ(make_topic(), "made over there");
    EXPECT_TRUE(has_response);
}

TEST_F(ControllerChannelTest, AsksTheControllerOfThisProcessDirectly) {
    active_ = kSelf;
    EXPECT_EQ(make_topic(), "made here");
    refusals_here_ = 2;
    EXPECT_EQ(make_topic(), "made here") << "it is asked again until it is in office";
    EXPECT_EQ(asked_here_, 4);
}

TEST_F(ControllerChannelTest, AControllerHereThatCannotCommitHoldsNobodyBeyondTheDeadline) {
    active_ = kSelf;
    commits_here_ = false;
    const Instant began = bench_.runtime().now();
    EXPECT_EQ(make_topic(), "REQUEST_TIMED_OUT") << "it may be made yet: nobody can tell";
    EXPECT_EQ(bench_.runtime().now() - began, 10s);
    EXPECT_FALSE(ask(BrokerHeartbeatRequest{}));
    EXPECT_EQ(asked_here_, 2) << "and whoever has no more time asks no more";
    committed_.notify_all();
}

TEST_F(ControllerChannelTest, AClientsRequestTravelsInAnEnvelopeWithWhoeverMadeIt) {
    other_node({Turn::answer, Turn::answer});
    EXPECT_EQ(make_topic(), "made over there");
    EXPECT_EQ(make_topic(2), "made over there") << "a classic header inside";
    const protocol::EnvelopeRequest& envelope = other_->envelopes.at(0);
    EXPECT_EQ(envelope.client_host_address, Buffer::copy_of(std::string_view("\x0a\0\0\x07", 4)));
    protocol::Reader principal(*envelope.request_principal);
    EXPECT_EQ(principal.int16(), 0);
    protocol::DefaultPrincipalData data;
    ASSERT_TRUE(protocol::decode(principal, 0, data));
    EXPECT_EQ(data.type + ":" + data.name, "User:alice");
    protocol::Reader request(envelope.request_data);
    EXPECT_EQ(protocol::decode_request_header(request)->client_id, "admin");
}

TEST_F(ControllerChannelTest, ATopicThatABrokerMakesForItselfNeedsNoEnvelope) {
    other_node({Turn::not_controller, Turn::answer});
    Asker self;
    self.is_this_process = true;
    auto asking = channel_.ask(controller::make_ask(CreateTopicsRequest{}, self), kNever);
    const auto made = controller::read_answer<CreateTopicsRequest>(bench_.run(std::move(asking)));
    ASSERT_TRUE(made) << made.error().detail;
    EXPECT_EQ(made->topics.at(0).name, "made for the broker");
    EXPECT_TRUE(other_->envelopes.empty()) << "nobody else has to be judged";
}

TEST_F(ControllerChannelTest, AClientWithoutAnAddressIsNotTakenForTheBroker) {
    other_node({Turn::answer});
    auto asking = channel_.ask(controller::make_ask(CreateTopicsRequest{}, {}), kNever);
    (void)bench_.run(std::move(asking));
    EXPECT_EQ(other_->envelopes.size(), 1U) << "the controller judges it";
}

TEST_F(ControllerChannelTest, FollowsTheLeadershipWhileSomebodyWaits) {
    other_node({Turn::not_controller, Turn::not_controller, Turn::not_controller, Turn::answer});
    EXPECT_EQ(make_topic(), "made over there") << "the one we know may be the next one again";
    EXPECT_EQ(asked_here_, 0);
}

TEST_F(ControllerChannelTest, OnlyABrokersOwnRequestIsSentTwiceWhenAConnectionBreaks) {
    other_node({Turn::hang_up, Turn::hang_up, Turn::answer});
    EXPECT_EQ(make_topic(), "REQUEST_TIMED_OUT") << "it may have been made: nobody can tell";
    const auto beat = ask(BrokerHeartbeatRequest{});
    ASSERT_TRUE(beat) << beat.error().detail;
    EXPECT_TRUE(beat->is_caught_up);
    EXPECT_EQ(other_->heartbeat_versions, std::vector<int16_t>{1}) << "the newest that both know";
}

TEST_F(ControllerChannelTest, ABrokersOwnRequestFindsTheNextController) {
    other_node({Turn::not_controller, Turn::answer});
    EXPECT_TRUE(ask(BrokerHeartbeatRequest{}));
    EXPECT_EQ(other_->heartbeat_versions.size(), 2U);
}

TEST_F(ControllerChannelTest, WithoutAControllerTheDeadlineEndsTheSearch) {
    const Instant began = bench_.runtime().now();
    EXPECT_EQ(make_topic(), "NOT_CONTROLLER");
    EXPECT_GE(bench_.runtime().now() - began, 10s);
    active_ = kOther;  // Of whom nobody knows where it is.
    EXPECT_EQ(make_topic(), "BROKER_NOT_AVAILABLE");
}

Task<Result<Buffer>> close_at_once(ControllerChannel& channel) {
    co_await channel.close();
    co_return Buffer{};
}

TEST_F(ControllerChannelTest, AStoppingNodeLetsNobodyWait) {
    std::vector<Task<Result<Buffer>>> tasks;
    tasks.push_back(channel_.ask(controller::make_ask(CreateTopicsRequest{}, {}), kNever));
    tasks.push_back(close_at_once(channel_));
    const auto done = bench_.run(when_all(bench_.runtime(), std::move(tasks)));
    ASSERT_FALSE(done[0]);
    EXPECT_EQ(done[0].error().code, ErrorCode::not_controller);
}

}  // namespace
}  // namespace ottla::peers
