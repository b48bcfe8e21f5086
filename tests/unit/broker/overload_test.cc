// SPDX-License-Identifier: Apache-2.0
// Brokers under more load than their budgets hold: replication and other clients go on.
// covers features/produce/follower_pacing
#include "protocol/api_versions.h"
#include "protocol/find_coordinator.h"
#include "protocol/join_group.h"
#include "protocol/metadata.h"
#include "server/classify.h"
#include "tests/unit/broker/replica_cluster.h"

namespace ottla::test {
namespace {

constexpr size_t kKiB = 1024;

Buffer batch_of_size(size_t bytes) {
    Codecs codecs;
    BatchBuilder builder(codecs, {});
    const std::string value(bytes, 'x');
    builder.append(WallTime{1000}, std::nullopt, as_bytes(value));
    return *builder.finish();
}

bool has_line(const KeptLines& log, std::string_view part) {
    return std::ranges::any_of(log.lines, [part](const auto& line) { return line.contains(part); });
}

/// One connection that sends the same frame `count` times without waiting, and keeps the responses.
struct Flood {
    static Task<> send(Flood& flood, Chain frame, size_t count) {
        for (size_t i = 0; i < count; ++i) {
            const Status sent = co_await flood.client->send(frame);
            if (!sent) co_return;
        }
    }
    static Task<> receive(Flood& flood) {
        while (true) {
            Result<Buffer> frame = co_await flood.client->receive();
            if (!frame) co_return;
            flood.responses.push_back(*std::move(frame));
        }
    }
    void start(Runtime& runtime, const Chain& frame, size_t count) {
        runtime.spawn(send(*this, frame, count));
        runtime.spawn(receive(*this));
    }
    template <class Request>
    [[nodiscard]] typename Request::Response response(size_t index, int16_t version) const {
        protocol::Reader in(responses.at(index));
        (void)protocol::decode_response_header(in, Request::kApiKey, version);
        typename Request::Response decoded;
        EXPECT_TRUE(protocol::decode(in, version, decoded));
        return decoded;
    }
    [[nodiscard]] size_t acknowledged() const {
        size_t count = 0;
        for (size_t i = 0; i < responses.size(); ++i) {
            const auto one = response<protocol::ProduceRequest>(i, 13);
            count += one.responses.at(0).partition_responses.at(0).error_code == 0 ? 1U : 0U;
        }
        return count;
    }

    std::unique_ptr<RawClient> client;
    std::vector<Buffer> responses;
};

class Overload : public ReplicaCluster {
protected:
    void TearDown() override { laptop_->kill(); }

    void set(const std::string& name, const std::string& value) {
        ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
    }
    void start_cluster(int32_t partitions = 1) {
        start_all();
        create_topic(partitions);
        run_for(200ms);
    }
    Flood& flood(const Chain& frame, size_t count = 1) {
        Flood& made = floods_.emplace_back(client(1));
        made.start(laptop_->runtime(0), frame, count);
        return made;
    }
    static Chain produce_frame(size_t bytes, int16_t acks = -1) {
        protocol::ProduceRequest request;
        request.acks = acks;
        request.timeout_ms = 30'000;
        auto& data = request.topic_data.emplace_back();
        data.topic_id = kReplicatedTopic;
        data.partition_data.push_back({0, batch_of_size(bytes)});
        return protocol::request_frame(1, "flood", 13, request);
    }
    static protocol::FetchRequest fetch_request(int32_t partitions, int32_t wait_ms) {
        protocol::FetchRequest request;
        request.max_wait_ms = wait_ms;
        request.min_bytes = 1;
        request.max_bytes = 50 << 20;
        auto& topic = request.topics.emplace_back();
        topic.topic_id = kReplicatedTopic;
        for (int32_t index = 0; index < partitions; ++index) {
            auto& partition = topic.partitions.emplace_back();
            partition.partition = index;
            partition.partition_max_bytes = 1 << 20;
        }
        return request;
    }
    /// Followers copy 16 KiB in a round trip of 10 ms.
    void slow_down_replication() {
        set("replica.fetch.max.bytes", "16384");
        for (const char* follower : {"broker-2", "broker-3"}) {
            world_.network().set_distance("broker-1", follower, 10ms);
        }
    }

    std::deque<Flood> floods_;
};

TEST_F(Overload, ProducersThatFillTheRequestMemoryDoNotKeepFollowersOut) {
    set("queued.max.request.bytes", "1000000");
    start_cluster();
    const Flood& large = flood(produce_frame(100 * kKiB), 100);
    const Flood& larger_than_the_budget = flood(produce_frame(1000 * kKiB), 5);
    const Flood& small = flood(produce_frame(10), 2000);
    run_for(1500ms);
    EXPECT_EQ(large.acknowledged(), 100U);
    EXPECT_EQ(larger_than_the_budget.acknowledged(), 5U);
    EXPECT_EQ(small.acknowledged(), 2000U);
    EXPECT_EQ(metadata_.isr_requests, 0);
    EXPECT_TRUE(has_line(broker(1).log, "limit produce_request_memory reached"));
}

TEST_F(Overload, OtherRequestsAreServedWhileProducersWaitForFollowers) {
    set("queued.max.request.bytes", "1000000");
    start_cluster();
    process(2).pause();
    for (int i = 0; i < 20; ++i) flood(produce_frame(100 * kKiB), 20);
    run_for(200ms);
    protocol::MetadataRequest metadata;
    metadata.allow_auto_topic_creation = false;
    metadata.topics.emplace(1000, protocol::MetadataRequest::MetadataRequestTopic{
                                      .name = "some-topic-with-a-long-name"});
    const Flood& versions =
        flood(protocol::request_frame(1, "", 0, protocol::ApiVersionsRequest()));
    const Flood& large = flood(protocol::request_frame(1, "", 9, metadata));
    run_for(200ms);
    EXPECT_EQ(versions.responses.size(), 1U);
    EXPECT_EQ(large.responses.size(), 1U);
}

TEST_F(Overload, AProducerGetsItsShareBesideOneWithADeepPipeline) {
    set("queued.max.request.bytes", "200000");
    slow_down_replication();
    start_cluster();
    for (int i = 0; i < 10; ++i) flood(produce_frame(100 * kKiB), 50);
    run_for(200ms);
    const Flood& other = flood(produce_frame(5 * kKiB), 20);
    const Flood& deep = floods_.front();
    const size_t before = deep.responses.size();
    while (deep.responses.size() < before + 5 && world_.now() < 60s) run_for(10ms);
    EXPECT_EQ(other.acknowledged(), 20U) << "all of them are as large as one of the others";
}

TEST_F(Overload, LongPollsThatFillTheRequestMemoryKeepNobodyOut) {
    set("queued.max.request.bytes", "100000");
    start_cluster(200);
    const Chain for_an_hour = protocol::request_frame(1, "", 13, fetch_request(200, 3'600'000));
    for (int i = 0; i < 20; ++i) flood(for_an_hour);
    run_for(200ms);
    const Flood& consumer = flood(protocol::request_frame(1, "", 13, fetch_request(200, 0)));
    run_for(15s);
    EXPECT_EQ(consumer.responses.size(), 1U);
}

TEST_F(Overload, AConsumerThatKeepsUpDoesNotWaitForStalledOnes) {
    start_cluster();
    flood(produce_frame(900 * kKiB), 20);
    run_for(1s);
    auto backlog = fetch_request(1, 0);
    backlog.topics[0].partitions[0].partition_max_bytes = 20 << 20;
    std::vector<std::unique_ptr<RawClient>> stalled;
    for (int i = 0; i < 100; ++i) {
        stalled.push_back(client(1));
        const Chain frame = protocol::request_frame(1, "", 13, backlog);
        ASSERT_TRUE(sim::run(world_, laptop_->runtime(0), stalled.back()->send(frame)));
    }
    run_for(500ms);
    flood(produce_frame(100));
    auto tail = fetch_request(1, 500);
    tail.topics[0].partitions[0].fetch_offset = 20;
    const Flood& consumer = flood(protocol::request_frame(1, "", 13, tail));
    run_for(400ms);
    ASSERT_EQ(consumer.responses.size(), 1U);
    const auto response = consumer.response<protocol::FetchRequest>(0, 13);
    EXPECT_GT(response.responses.at(0).partitions.at(0).records->size(), 100U);
}

TEST_F(Overload, AProducerDoesNotWaitForAllSendersThatStopInTheMiddleOfARequest) {
    start_cluster();
    const Buffer whole = produce_frame(900 * kKiB).flatten();
    for (int i = 0; i < 300; ++i) flood(Chain(whole.slice(0, 800 * kKiB)));
    run_for(3s);
    for (int i = 0; i < 3; ++i) {
        const Flood& producer = flood(produce_frame(300 * kKiB));
        run_for(2500ms);
        EXPECT_EQ(producer.acknowledged(), 1U) << i;
    }
    EXPECT_TRUE(has_line(broker(1).log, "stalled after"));
}

TEST_F(Overload, WholeBatchesThatStayBelowMinBytesDoNotDelayABacklog) {
    start_cluster(2);
    flood(produce_frame(300 * kKiB), 10);
    run_for(1s);
    auto request = fetch_request(2, 500);
    request.min_bytes = 1 << 20;
    const Flood& backlog = flood(protocol::request_frame(1, "", 13, request));
    request.topics[0].partitions[0].fetch_offset = 8;
    const Flood& rest = flood(protocol::request_frame(1, "", 13, request));
    run_for(300ms);
    EXPECT_EQ(backlog.responses.size(), 1U);
    EXPECT_EQ(rest.responses.size(), 0U) << "600 KiB are left, which is less than it asked for";
    run_for(500ms);
    EXPECT_EQ(rest.responses.size(), 1U);
}

TEST_F(Overload, WholeBatchesThatStayBelowMinBytesDoNotDelayFollowers) {
    set("replica.fetch.min.bytes", "1048576");
    start_cluster();
    const Flood& producer = flood(produce_frame(300 * kKiB), 30);
    run_for(1500ms);
    EXPECT_EQ(producer.acknowledged(), 30U);
}

TEST_F(Overload, FollowersThatAreAlwaysOneQueueBehindStayInTheIsr) {
    set("queued.max.request.bytes", "800000");
    slow_down_replication();
    start_cluster();
    const Flood& producer = flood(produce_frame(15 * kKiB), 600);
    run_for(10s);
    EXPECT_EQ(producer.acknowledged(), 600U);
    EXPECT_EQ(metadata_.isr_requests, 0);
}

TEST_F(Overload, ProducersWithAcksOneDoNotOutrunTheFollowers) {
    slow_down_replication();
    start_cluster();
    auto producer = client(1);
    const Chain frame = produce_frame(15 * kKiB, 1);
    const Duration end = world_.now() + 8s;
    while (world_.now() < end) {
        ASSERT_TRUE(sim::run(world_, laptop_->runtime(0), producer->send(frame)));
        ASSERT_TRUE(sim::run(world_, laptop_->runtime(0), producer->receive()));
        run_for(2ms);
    }
    EXPECT_EQ(metadata_.isr_requests, 0);
    EXPECT_TRUE(has_line(broker(1).log, "limit follower_lag reached"));
}

TEST_F(Overload, ProducersWithAcksOneDoNotWaitForAFollowerThatStopped) {
    set("replica.lag.time.max.ms", "30000");
    start_cluster();
    process(2).pause();
    for (int i = 0; i < 30; ++i) {
        const Flood& producer = flood(produce_frame(10, 1));
        run_for(150ms);
        EXPECT_EQ(producer.acknowledged(), 1U) << i;
    }
}

/// A follower comes back while clients hold every connection that `setting` allows, and more wait.
class ConnectionOverload : public Overload,
                           public testing::WithParamInterface<std::pair<const char*, const char*>> {
protected:
    static Task<> connect_and_stay(RawClient& client, Chain request) {
        const Status connected = co_await client.connect();
        if (connected) (void)co_await client.send(std::move(request));
    }
    std::deque<RawClient> clients_;
};

TEST_P(ConnectionOverload, AFollowerGetsInAllTheSame) {
    set(GetParam().first, GetParam().second);
    start_cluster();
    run_for(2s);
    auto producer = client(1);
    ASSERT_EQ(produce(*producer, "a"), 0);
    process(3).kill();
    ASSERT_EQ(produce(*producer, "b"), 0);
    // From the follower's own machine: silent ones, idle ones, and some that want to be served.
    sim::Process& neighbour = process(3).machine().add_process("clients", 1);
    neighbour.start();
    const std::array<Chain, 3> requests = {
        Chain(), protocol::request_frame(1, "", 0, protocol::ApiVersionsRequest()),
        protocol::request_frame(1, "", 9, protocol::MetadataRequest())};
    for (size_t i = 0; i < 300; ++i) {
        RawClient& one = clients_.emplace_back(neighbour.ports(0), Endpoint{"broker-1", 9092});
        neighbour.runtime(0).spawn(connect_and_stay(one, requests.at(i % requests.size())));
        run_for(2ms);
    }
    start(3);
    run_for(4s);
    EXPECT_EQ(isr().size(), 3U);
    EXPECT_TRUE(has_line(broker(1).log, GetParam().first));
    neighbour.kill();
}

INSTANTIATE_TEST_SUITE_P(Limits,
                         ConnectionOverload,
                         testing::Values(std::pair("max.connections", "10"),
                                         std::pair("max.connections.per.ip", "10"),
                                         std::pair("max.connection.creation.rate", "5"),
                                         std::pair("ottla.open.files", "400")));

TEST_F(Overload, AClientBeyondMaxConnectionsIsServedOnceAnotherLeaves) {
    set("max.connections", "5");  // Each of the two followers holds two.
    start_cluster();
    const Flood& inside = flood(produce_frame(10));
    run_for(100ms);
    const Flood& beyond = flood(produce_frame(10));
    run_for(5s);
    EXPECT_EQ(inside.acknowledged(), 1U);
    EXPECT_EQ(beyond.responses.size(), 0U);
    inside.client->close();
    run_for(100ms);
    EXPECT_EQ(beyond.acknowledged(), 1U);
}

TEST_F(Overload, AFollowersFetchIsToldFromAConsumersInEveryVersion) {
    const auto class_of = [](int16_t version, const protocol::FetchRequest& request) {
        const Buffer body = protocol::encode(version, request).flatten();
        return server::claimed_class(protocol::ApiKey::fetch, version, body.span());
    };
    for (int16_t version = 4; version <= protocol::FetchRequest::kMaxVersion; ++version) {
        auto request = fetch_request(3, 500);
        request.topics[0].topic = "t";
        EXPECT_EQ(class_of(version, request), broker::RequestClass::fetch) << version;
        request.replica_id = request.replica_state.replica_id = 0;
        request.replica_state.replica_epoch = 7;
        EXPECT_EQ(class_of(version, request), broker::RequestClass::replication) << version;
    }
}

TEST_F(Overload, OnlyAPrincipalWithClusterActionOnTheInterBrokerListenerCountsAsANode) {
    set("authorizer.class.name", std::string(controller::kStandardAuthorizer));
    set("super.users", "User:broker");
    const controller::AccessRules access(settings_);
    server::Session session(laptop_->runtime(0), "INTERNAL", {"here", 9092}, {"10.0.0.1", 1},
                            "app");
    EXPECT_FALSE(server::may_be_node(session, access));
    session.become("broker");
    EXPECT_TRUE(server::may_be_node(session, access));
    session.is_on_node_listener = false;
    EXPECT_FALSE(server::may_be_node(session, access));
}

class GroupOverload : public BrokerWorld {
protected:
    void TearDown() override { laptop_.kill(); }
    std::deque<Flood> members_;
};

TEST_F(GroupOverload, MembersThatWaitForTheRebalanceDoNotKeepTheOthersOut) {
    ASSERT_TRUE(settings_.set("queued.max.request.bytes", "100000", Settings::Source::file));
    ASSERT_TRUE(settings_.set("offsets.topic.num.partitions", "1", Settings::Source::file));
    ASSERT_TRUE(start());
    protocol::FindCoordinatorRequest find;
    find.key = "group";
    (void)ask(*client(), 0, find);
    world_.run_for(1s);
    protocol::JoinGroupRequest join;
    join.group_id = "group";
    join.session_timeout_ms = 30'000;
    join.rebalance_timeout_ms = 60'000;
    join.protocol_type = "connect";
    join.protocols.push_back({"default", Buffer::copy_of(std::string(20 * kKiB, 'x'))});
    for (int i = 0; i < 20; ++i) {
        members_.emplace_back(client()).start(laptop_.runtime(0),
                                              protocol::request_frame(1, "", 2, join), 1);
    }
    world_.run_for(10s);
    for (const Flood& member : members_) {
        ASSERT_EQ(member.responses.size(), 1U);
        EXPECT_EQ(member.response<protocol::JoinGroupRequest>(0, 2).generation_id, 1);
    }
}

}  // namespace
}  // namespace ottla::test
