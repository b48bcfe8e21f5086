// SPDX-License-Identifier: Apache-2.0
// Whole nodes with default timeouts in a simulated world: 1 to 3 are brokers and controllers, 4 is only a broker. For
// stories in which a test decides what fails; tests/sim draws them by chance.
#pragma once

#include <fmt/format.h>

#include "protocol/describe_quorum.h"
#include "protocol/describe_topic_partitions.h"
#include "tests/sim/network.h"
#include "tests/sim/sim_object_store.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla::test {

class ClusterWorld : public BrokerWorld {
protected:
    using Ids = std::vector<int32_t>;
    using Configs = std::vector<protocol::CreateTopicsRequest::CreatableTopicConfig>;
    static constexpr int32_t kObserver = 4;

    void add_machines() {
        for (int32_t id = 1; id <= kObserver; ++id) add_machine();
    }
    void SetUp() override {
        add_machines();
        for (int32_t id = 1; id <= kObserver; ++id) boot(id);
        world_.run_for(5s);
    }
    void TearDown() override {
        for (sim::Process* const one : processes_) one->kill();
        if (!HasFailure()) return;
        for (const std::string& line : log_.lines) fmt::print("{}\n", line);
    }

    static std::string host(int32_t id) { return fmt::format("node-{}", id); }
    sim::Process& process(int32_t id) { return *processes_.at(static_cast<size_t>(id) - 1); }
    sim::SimDisk& disk(int32_t id) { return process(id).machine().disk(); }
    void set_boot_id(int32_t id, std::string_view boot_id) {
        disk(id).prepare_directory("/proc/sys/kernel/random");
        disk(id).put("/proc/sys/kernel/random/boot_id", boot_id);
    }
    Broker& broker_of(int32_t id) {
        return *static_cast<BrokerProgram*>(process(id).program())->broker;
    }
    void shut_down(int32_t id) {
        ASSERT_TRUE(sim::run(world_, process(id).runtime(0), broker_of(id).stop()));
        process(id).kill();
    }
    /// Stops a node that still waits for the quorum.
    void shut_down_during_start(int32_t id) {
        giving_up_ = &broker_of(id);
        process(id).runtime(0).spawn(give_up_start(broker_of(id)));
        world_.run_for(2s);
        giving_up_ = nullptr;
        shut_down(id);
    }
    /// A machine with an empty disk; returns its number.
    int32_t add_machine() {
        const auto number = static_cast<int32_t>(processes_.size()) + 1;
        processes_.push_back(&world_.add_machine(host(number)).add_process("broker", 1));
        set_boot_id(number, "first");
        return number;
    }
    void boot(int32_t id) { boot_on(id, id); }
    void boot_on(int32_t machine, int32_t id) {
        Settings own = settings_;
        const auto set = [&own](std::string_view name, const std::string& value) {
            ASSERT_TRUE(own.set(name, value, Settings::Source::file));
        };
        const bool votes = id < kObserver;
        set("node.id", std::to_string(id));
        set("cluster.id", "4L6g3nShT-eMCtK--X86sw");
        set("process.roles", votes ? "broker,controller" : "broker");
        set("controller.listener.names", "CONTROLLER");
        set("controller.quorum.voters", "1@node-1:9093,2@node-2:9093,3@node-3:9093");
        set("listeners", votes ? "PLAINTEXT://:9092,CONTROLLER://:9093" : "PLAINTEXT://:9092");
        set("min.insync.replicas", "2");
        process(machine).start([&](sim::Process& self) {
            BrokerParts parts{own, self.broker_ports(), log_, faults_};
            parts.host_name = host(machine);
            auto program = std::make_unique<BrokerProgram>();
            if (own.is_set("remote.log.storage.system.enable")) {
                program->store =
                    std::make_unique<sim::SimObjectStore>(bucket_, self.runtime(0), host(machine));
                parts.object_stores = {program->store.get()};
            }
            program->broker = make_broker(std::move(parts)).value();
            self.runtime(0).spawn(serve(*program->broker));
            return program;
        });
    }

    template <class Request>
    typename Request::Response ask_node(int32_t id, int16_t version, Request request) {
        RawClient raw(laptop_.ports(0), {host(id), 9092});
        const Status connected = run(raw.connect());
        CHECK(connected.has_value(), "the broker accepts");
        auto response = ask(raw, version, std::move(request));
        raw.close();
        return response;
    }
    /// With one partition, led by the first replica.
    void create(const std::string& topic, Ids replicas, Configs configs = {}) {
        protocol::CreateTopicsRequest request;
        request.topics.push_back({topic, -1, -1, {{0, std::move(replicas)}}, std::move(configs)});
        ASSERT_EQ(ask_node(kObserver, 7, request).topics.at(0).error_code, 0);
        world_.run_for(100ms);
    }
    auto state(const std::string& topic, int32_t asked = kObserver) {
        protocol::DescribeTopicPartitionsRequest request;
        request.topics.push_back({topic});
        return ask_node(asked, 0, request).topics.at(0).partitions.at(0);
    }
    auto quorum() {
        protocol::DescribeQuorumRequest request;
        request.topics.push_back({"__cluster_metadata", {{0}}});
        return ask_node(kObserver, 1, request).topics.at(0).partitions.at(0);
    }
    /// The error code.
    int16_t write(int32_t id, const std::string& topic, std::vector<std::string> values) {
        const auto request = produce_request(9, topic, {}, 0, batch_of(std::move(values)));
        return ask_node(id, 9, request).responses.at(0).partition_responses.at(0).error_code;
    }
    [[nodiscard]] int64_t lines_with(std::string_view part) const {
        return std::ranges::count_if(log_.lines,
                                     [part](const auto& line) { return line.contains(part); });
    }

    /// Of the nodes that boot from now on.
    TestFaults faults_;
    sim::SimBucket bucket_{world_};

private:
    static Task<> give_up_start(Broker& broker) {
        broker.give_up_start();
        co_return;
    }
    Task<> serve(Broker& broker) {
        const Status started = co_await broker.start();
        const bool is_expected = started || &broker == giving_up_;
        EXPECT_TRUE(is_expected) << started.error().detail;
    }
    const Broker* giving_up_ = nullptr;
    std::vector<sim::Process*> processes_;
};

}  // namespace ottla::test
