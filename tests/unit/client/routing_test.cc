// SPDX-License-Identifier: Apache-2.0
// A client among several brokers of which one is silent, or behind the others.
#include <gtest/gtest.h>

#include "client/client.h"
#include "tests/sim/machine.h"
#include "tests/sim/network.h"

namespace ottla::client {
namespace {

using namespace std::chrono_literals;

/// What a broker believes about the only partition there is.
struct Belief {
    int32_t leader = 0;
    int32_t epoch = 0;
};

Chain answer_to(const protocol::RequestHeader& header, Belief belief) {
    if (header.request_api_key == 18) {
        protocol::ApiVersionsResponse response;
        response.api_keys.push_back({.api_key = 3, .min_version = 0, .max_version = 9});
        return protocol::response_frame(header.correlation_id, 3, response);
    }
    protocol::MetadataResponse response;
    for (const int32_t id : {1, 2}) {
        response.brokers.push_back(
            {.node_id = id, .host = "broker-" + std::to_string(id), .port = 9092});
    }
    auto& topic = response.topics.emplace_back();
    topic.name = "t";
    auto& partition = topic.partitions.emplace_back();
    partition.leader_id = belief.leader;
    partition.leader_epoch = belief.epoch;
    return protocol::response_frame(header.correlation_id, 9, response);
}

Task<> serve_stream(std::unique_ptr<Stream> stream, Belief belief) {
    protocol::FrameReader reader(1 << 20);
    while (true) {
        const auto bytes = co_await stream->read();
        std::vector<Buffer> frames;
        if (!bytes || !reader.feed(*bytes, frames)) co_return;
        for (Buffer& frame : frames) {
            protocol::Reader in(std::move(frame));
            const auto header = protocol::decode_request_header(in);
            if (!header) co_return;
            const Status written = co_await stream->write(answer_to(*header, belief));
            if (!written) co_return;
        }
    }
}

Task<> serve(Ports ports, std::string host, Belief belief) {
    auto listener = ports.transport.listen({host, 9092}, 5);
    CHECK(listener.has_value(), "the port is free");
    while (true) {
        auto stream = co_await (*listener)->accept();
        if (!stream) co_return;
        ports.runtime.spawn(serve_stream(*std::move(stream), belief));
    }
}

class Routing : public testing::Test {
protected:
    /// Coroutines end before the client that they refer to.
    void TearDown() override {
        for (const auto& machine : world_.machines()) machine->stop_all();
    }
    void start(int32_t id, Belief belief) {
        const std::string host = "broker-" + std::to_string(id);
        auto& process = world_.add_machine(host).add_process("broker", 1);
        process.start();
        process.runtime(0).spawn(serve(process.ports(0), host, belief));
    }
    Client& client() {
        auto& process = world_.add_machine("laptop").add_process("client", 1);
        process.start();
        runtime_ = &process.runtime(0);
        client_ = std::make_unique<Client>(
            process.ports(0), std::vector<Endpoint>{{"broker-1", 9092}, {"broker-2", 9092}});
        return *client_;
    }
    Result<Topic> topic(Client& of, Duration patience = 10s) {
        return sim::run(world_, *runtime_, of.topic("t", false, runtime_->now() + patience));
    }

    sim::World world_{5};
    Runtime* runtime_ = nullptr;
    std::unique_ptr<Client> client_;
};

TEST_F(Routing, ASilentBrokerCostsAPartOfTheDeadlineAndIsNotTheFirstToBeAskedAgain) {
    start(1, {.leader = 1, .epoch = 1});
    start(2, {.leader = 2, .epoch = 2});
    world_.network().block_both("laptop", "broker-1");
    Client& asker = client();
    const auto found = topic(asker, 2s);
    ASSERT_TRUE(found) << found.error().detail;
    EXPECT_EQ(found->leaders.at(0), BrokerId{2});
    asker.forget("other");
    asker.forget("t");
    const Duration before = world_.now();
    ASSERT_TRUE(topic(asker, 2s));
    EXPECT_LT(world_.now() - before, 1s) << "the connection to the good one is still there";
}

TEST_F(Routing, WhatMisledIsAskedOfAnotherBroker) {
    start(1, {.leader = 1, .epoch = 1});
    start(2, {.leader = 2, .epoch = 2});
    Client& asker = client();
    EXPECT_EQ(topic(asker)->leaders.at(0), BrokerId{1});
    EXPECT_EQ(topic(asker)->leaders.at(0), BrokerId{1}) << "known";
    asker.forget("t");
    EXPECT_EQ(topic(asker)->leaders.at(0), BrokerId{2});
}

TEST_F(Routing, ABrokerThatIsBehindDoesNotTakeBackANewerLeader) {
    start(1, {.leader = 1, .epoch = 7});
    start(2, {.leader = 2, .epoch = 6});
    Client& asker = client();
    EXPECT_EQ(topic(asker)->leaders.at(0), BrokerId{1});
    asker.forget("t");
    EXPECT_EQ(topic(asker)->leaders.at(0), BrokerId{1});
}

}  // namespace
}  // namespace ottla::client
