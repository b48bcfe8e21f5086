// SPDX-License-Identifier: Apache-2.0
// An active controller and the brokers around it, in one thread and without a log: what it decides is replayed at
// once, running brokers send heartbeats (every broker.heartbeat.interval.ms: two seconds, as Kafka's do) and apply the
// metadata as it is written, dead ones are silent. Time passes in steps of 50 ms, in which brokers come first and the controller's upkeep after them.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/uuid.h"
#include "controller/answers.h"
#include "controller/upkeep.h"

namespace ottla::controller::test {

using namespace std::chrono_literals;

class ClusterModel final : private IdSource {
public:
    struct Node {
        enum class Life : uint8_t { off, registering, on, stopping };
        Life life = Life::off;
        std::optional<std::string> rack;
        int64_t epoch = -1;
        /// It cannot tell whether its disks have everything, and names no previous epoch until it registered.
        bool unclean = true;
        uint64_t disks = 1;
        uint64_t incarnation = 0;
        Instant next_beat{};
    };

    /// `eligible_replicas`: KIP-966 is finalized.
    explicit ClusterModel(const Settings& settings = {}, bool eligible_replicas = false);

    /// Starts its process; it registers as soon as it is let in. `clean`: it kept all that it had.
    void start(int32_t id, bool clean = true);
    /// Its process is gone. Silently: nobody sees a connection close.
    void kill(int32_t id, bool silently = false);
    /// It asks to stop until it may.
    void stop(int32_t id);
    void pass(Duration time);
    /// Another controller takes office: it has the log, and heard nothing.
    void change_controller();

    template <protocol::RequestMessage M>
    typename M::Response ask(const M& request, int16_t version = M::kMaxVersion) {
        const ControllerAsk asked = make_ask(request, {}, version);
        auto decision = decide(controller, asked, end, *this, quotas_, now, WallTime{0});
        if (!decision) {
            ADD_FAILURE() << decision.error().detail;
            return {};
        }
        apply(decision->records);
        auto response = protocol::decode<typename M::Response>(decision->answer, version);
        EXPECT_TRUE(response.has_value());
        return *std::move(response);
    }
    /// A topic with these replicas of its only partition.
    void create(const std::string& topic,
                const std::vector<int32_t>& replicas,
                std::vector<std::pair<std::string, std::string>> configs = {});
    /// The leader proposes this ISR with what the image says; the code of the answer.
    ErrorCode propose_isr(const std::string& topic, const std::vector<int32_t>& isr);

    [[nodiscard]] const metadata::MetadataImage& image() const { return controller.image(); }
    [[nodiscard]] const metadata::Partition& partition(const std::string& topic) const;
    [[nodiscard]] bool is_running(BrokerId id) const;

    Controller controller;
    std::map<int32_t, Node> nodes;
    Offset end{0};
    Instant now{};
    /// Called with the image before and after everything that was decided.
    std::function<void(const metadata::MetadataImage&, const metadata::MetadataImage&)> changed;

private:
    Uuid next_id() override { return make_uuid(++drawn_, 1); }
    void apply(const std::vector<protocol::MetadataRecord>& records);
    void register_node(int32_t id, Node& node);
    void beat(int32_t id, Node& node);
    void tell_directories(int32_t id, const Node& node);
    void look_after();

    const Settings settings_;
    const Duration heartbeat_;
    Upkeep upkeep_;
    MutationQuotas quotas_{{.count = 11, .span = 1s}};
    uint64_t drawn_ = 0;
};

}  // namespace ottla::controller::test
