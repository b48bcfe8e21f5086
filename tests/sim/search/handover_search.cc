// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/search/handover_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "controller/answers.h"
#include "metadata/directory_ids.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/elect_leaders.h"
#include "replication/handover_holds.h"
#include "tests/sim/search/controller_states.h"

namespace ottla::search {
namespace {

using namespace std::chrono_literals;
using replication::HandoverHolds;
using replication::HandoverList;
using replication::HandoverReport;

constexpr BrokerId kLeader{1};
constexpr int32_t kMaxRecords = 2;
constexpr int32_t kAbsent = -1;

/// Gives equal values one number.
template <class Value>
class Numbered {
public:
    int32_t number_of(const Value& value) {
        const auto found = std::ranges::find(values_, value);
        if (found != values_.end()) return static_cast<int32_t>(found - values_.begin());
        values_.push_back(value);
        return static_cast<int32_t>(values_.size()) - 1;
    }
    const Value& operator[](int32_t number) const { return values_[static_cast<size_t>(number)]; }

private:
    std::deque<Value> values_;
};

/// What reaches the controller.
enum class Input : uint8_t {
    heartbeat,
    last_heartbeat,  ///< of a leader that wants to shut down
    election,
    reassignment,
    full_disk,
    short_wait,
    long_wait,
    new_controller,
    old_controller,  ///< it knows no handovers
};

/// The real controller as a graph: each input is given to each of its states once.
class ControllerGraph final : private controller::IdSource {
public:
    struct Node {
        controller::Controller controller;
        LeaderEpoch term{1};
        Offset end{1};
        Instant now{};
        bool knows_handovers = true;
        bool has_forced = false;
        BrokerId leader = kLeader;
    };
    struct Edge {
        int32_t to = 0;
        /// The number of the handover list in the response.
        int32_t list = 0;
    };

    ControllerGraph(const Image& first, TestFaults bugs)
        : topic_(first.metadata->topics.begin()->second), quotas_({.count = 2, .span = 1s}) {
        Node node{.controller = {"search", Settings{}, bugs}};
        node.controller.load(*first.metadata);
        for (const auto& [id, broker] : first.metadata->brokers) {
            node.controller.sessions().heard(id, broker->epoch,
                                             {.in_this_process = true, .hands_over = true});
        }
        begin_term(node);
        reassign(node, {2, 1, 3});
        number_of(std::move(node));
    }

    const Node& operator[](int32_t number) const { return nodes_[static_cast<size_t>(number)]; }
    [[nodiscard]] const HandoverList& list(int32_t number) const { return lists_[number]; }
    [[nodiscard]] HandoverHolds::Key key() const { return {topic_->id, PartitionIndex{0}}; }

    const Edge& after(int32_t from, Input input, const HandoverReport& report = {}) {
        const auto [edge, is_new] = edges_.try_emplace({from, input, report.id, report.successors});
        if (!is_new) return edge->second;
        Node node = (*this)[from];
        edge->second.list = lists_.number_of(give(node, input, report));
        edge->second.to = number_of(std::move(node));
        return edge->second;
    }

private:
    Uuid next_id() override { return {}; }

    HandoverList give(Node& node, Input input, const HandoverReport& report) {
        const int64_t epoch = node.controller.image().broker(kLeader)->epoch.value();
        switch (input) {
            case Input::heartbeat:
            case Input::last_heartbeat: {
                if (!node.knows_handovers) return {};
                protocol::BrokerHeartbeatRequest request;
                request.broker_id = kLeader.value();
                request.broker_epoch = epoch;
                request.want_shut_down = input == Input::last_heartbeat;
                request.ottla_hands_over = true;
                request.ottla_handover_reports = {report};
                return send(node, request).ottla_handovers;
            }
            case Input::election: send(node, protocol::ElectLeadersRequest()); break;
            case Input::reassignment: reassign(node, {2, 3}); break;
            case Input::full_disk: {
                protocol::AssignReplicasToDirsRequest request;
                request.broker_id = kLeader.value();
                request.broker_epoch = epoch;
                request.directories = {{metadata::kLostDirectory, {{topic_->id, {{0}}}}}};
                request.ottla_is_disk_full = true;
                send(node, request);
                break;
            }
            case Input::short_wait: wait(node, 300ms); break;
            case Input::long_wait: wait(node, 5s); break;
            case Input::old_controller: node.knows_handovers = false; [[fallthrough]];
            case Input::new_controller: begin_term(node); break;
        }
        return {};
    }

    template <class Request>
    Request::Response send(Node& node, const Request& request) {
        controller::Asker caller;
        caller.is_this_process = true;
        const auto decision =
            controller::decide(node.controller, controller::make_ask(request, caller), node.end,
                               *this, quotas_, node.now, WallTime{1});
        CHECK(decision.has_value(), "the controller decides the request");
        commit(node, decision->records);
        controller::HandoverTable table = node.controller.handovers();
        table.apply(decision->handovers);
        node.controller.set_handovers(table);
        for (const auto& [kind, tally] : decision->elections) {
            const bool may_be_forced =
                controller::is_mandatory(kind.second) && node.now >= Instant{} + 5s;
            node.has_forced |= kind.first == controller::ElectionOutcome::forced && may_be_forced;
        }
        return controller::read_answer<Request>(decision->answer).value();
    }

    void reassign(Node& node, const std::vector<int32_t>& replicas) {
        protocol::AlterPartitionReassignmentsRequest request;
        request.topics.push_back({topic_->name, {{0, replicas}}});
        send(node, request);
    }

    static void commit(Node& node, const std::vector<protocol::MetadataRecord>& records) {
        node.end = node.end + std::ssize(records);
        const Status replayed = node.controller.replay(records, node.end, node.term, WallTime{1});
        CHECK(replayed.has_value(), "what the controller decides can be replayed");
    }

    static void begin_term(Node& node) {
        node.term = LeaderEpoch{node.term.value() + 1};
        commit(node, {protocol::NoOpRecord{}});
        node.controller.set_handovers(controller::HandoverTable(node.term));
    }

    static void wait(Node& node, Duration span) {
        for (const Instant end = node.now + span; node.now < end;) {
            node.now = node.now + controller::BrokerSessions::kTurn;
            node.controller.sessions().advance(node.now);
        }
    }

    int32_t number_of(Node node) {
        const metadata::MetadataImage& image = node.controller.image();
        const metadata::Partition& partition = *image.partition(topic_->name, PartitionIndex{0});
        node.leader = partition.leader;
        const auto ms = [](Instant at) { return (at - Instant{}) / 1ms; };
        std::string text = fmt::format(
            "{} {} {} {} {} {} {} {} {} {}", node.term.value(), node.end.value(), ms(node.now),
            node.knows_handovers, node.has_forced, node.leader.value(), partition.partition_epoch,
            partition.removing_replicas.size(), image.broker(kLeader)->in_controlled_shutdown,
            node.controller.handovers().last_id());
        const auto handovers = node.controller.handovers().of(kLeader);
        for (const auto& [id, one] : handovers) {
            text += fmt::format(" {} {} {} {} {}", controller::cause_name(one.cause),
                                std::to_underlying(one.phase), one.since ? ms(*one.since) : -1,
                                one.id, one.partition_epoch);
        }
        const auto [known, is_new] = numbers_.emplace(text, static_cast<int32_t>(nodes_.size()));
        if (is_new) nodes_.push_back(std::move(node));
        return known->second;
    }

    metadata::TopicPtr topic_;
    controller::MutationQuotas quotas_;
    std::deque<Node> nodes_;
    Numbered<HandoverList> lists_;
    std::map<std::string, int32_t> numbers_;
    std::map<std::tuple<int32_t, Input, int64_t, std::vector<int32_t>>, Edge> edges_;
};

struct HandoverState {
    int32_t controller = 0;
    /// The controller's state whose image the leader has applied.
    int32_t applied = 0;
    int32_t holds = 0;
    /// The log ends of the three brokers.
    std::array<int32_t, 3> ends{};
    int32_t promised = 0;
    /// On their way: reports, and lists of handovers.
    int32_t request = kAbsent;
    int32_t late_request = kAbsent;
    int32_t response = kAbsent;
    int32_t late_response = kAbsent;
    bool is_stopping = false;
    int32_t actions_left = 2;
    int32_t faults_left = 2;
    auto operator<=>(const HandoverState&) const = default;
};

class HandoverModel {
public:
    using Successors = std::vector<std::pair<std::string_view, HandoverState>>;

    HandoverModel(const Image& first, TestFaults bugs)
        : leadership_(first.leadership), graph_(first, bugs) {
        holds_.number_of(HandoverHolds(bugs));
    }

    Successors successors_of(const HandoverState& state) {
        Successors next;
        if (graph_[state.applied].leader != kLeader) return next;
        add_leader_steps(state, next);
        add_network_steps(state, next);
        if (graph_[state.controller].leader != kLeader) return next;
        if (state.actions_left > 0 && graph_[state.controller].knows_handovers)
            add_actions(state, next);
        if (state.faults_left > 0) add_faults(state, next);
        return next;
    }

    std::string_view violation_in(HandoverState state) {
        const ControllerGraph::Node& node = graph_[state.controller];
        if (node.leader != kLeader) {
            const int32_t kept = state.ends.at(static_cast<size_t>(node.leader.value() - 1));
            if (kept >= state.promised || node.has_forced) return {};
            return "a planned change of leader lost a record with acks=1 or acks=0";
        }
        if (state.is_stopping || !node.controller.handovers().of(kLeader).empty()) return {};
        apply_metadata(state);
        receive(state, decide(state, reports_.number_of({})));
        if (holds_[state.holds].empty()) return {};
        return "the leader does not acknowledge again after its handover has ended";
    }

private:
    /// Changes the holds, once for each operation and argument.
    template <class Change>
    int32_t change_holds(HandoverState& state, char operation, int32_t argument, Change change) {
        const auto [edge, is_new] = hold_edges_.try_emplace({state.holds, operation, argument});
        if (is_new) {
            HandoverHolds holds = holds_[state.holds];
            const int32_t result = change(holds);
            edge->second = {holds_.number_of(holds), result};
        }
        state.holds = edge->second.first;
        return edge->second.second;
    }

    void apply_metadata(HandoverState& state) {
        const ControllerGraph::Node& node = graph_[state.controller];
        // All states with one image are the same to the leader.
        const auto image = std::tuple(node.end, node.term, node.leader);
        state.applied = images_.try_emplace(image, state.controller).first->second;
        change_holds(state, 'a', state.applied, [&node](HandoverHolds& holds) {
            holds.applied(node.end, node.term);
            return 0;
        });
    }

    void receive(HandoverState& state, int32_t list) {
        change_holds(state, 'u', list, [&](HandoverHolds& holds) {
            holds.update(graph_.list(list));
            return 0;
        });
    }

    int32_t report(HandoverState& state) {
        const std::array<int32_t, 3> ends = state.ends;
        return change_holds(
            state, 'r', (ends[0] * 100) + (ends[1] * 10) + ends[2], [&](auto& holds) {
                const Offset end{ends[0]};
                replication::ReplicaSet set(kLeader, options_);
                set.lead(leadership_, 1, {end, end, Offset{0}}, Instant{});
                set.follower_fetched({.follower = BrokerId{2}, .end = Offset{ends[1]}}, end,
                                     Instant{});
                set.follower_fetched({.follower = BrokerId{3}, .end = Offset{ends[2]}}, end,
                                     Instant{});
                return reports_.number_of(
                    holds.report(graph_.key(), set, end, Instant{}).value_or(HandoverReport()));
            });
    }

    int32_t decide(HandoverState& state, int32_t request) {
        const Input input = state.is_stopping ? Input::last_heartbeat : Input::heartbeat;
        const auto& edge = graph_.after(state.controller, input, reports_[request]);
        state.controller = edge.to;
        return edge.list;
    }

    static HandoverState& add(Successors& next, std::string_view step, const HandoverState& from) {
        return next.emplace_back(step, from).second;
    }

    void add_leader_steps(const HandoverState& state, Successors& next) {
        apply_metadata(add(next, "the leader applies the metadata", state));
        if (state.ends[0] < kMaxRecords) {
            HandoverState& to = add(next, "the leader appends a record", state);
            ++to.ends[0];
            if (!holds_[state.holds].holds(graph_.key())) to.promised = to.ends[0];
        }
        if (graph_[state.controller].leader != kLeader) return;
        if (state.ends[1] < state.ends[0]) ++add(next, "broker 2 copies a record", state).ends[1];
        if (state.ends[2] < state.ends[0]) ++add(next, "broker 3 copies a record", state).ends[2];
    }

    void add_network_steps(const HandoverState& state, Successors& next) {
        if (state.request != kAbsent) {
            HandoverState& to = add(next, "the controller decides the heartbeat", state);
            to.response = decide(to, std::exchange(to.request, kAbsent));
        } else if (state.response != kAbsent) {
            HandoverState& to = add(next, "the leader gets the response", state);
            receive(to, std::exchange(to.response, kAbsent));
        } else {
            HandoverState& to = add(next, "the leader sends a heartbeat", state);
            to.request = report(to);
        }
        if (state.late_request != kAbsent) {
            HandoverState& to = add(next, "a late heartbeat arrives", state);
            decide(to, std::exchange(to.late_request, kAbsent));
        }
        if (state.late_response != kAbsent) {
            HandoverState& to = add(next, "the response of the previous controller arrives", state);
            receive(to, std::exchange(to.late_response, kAbsent));
        }
    }

    void add_actions(HandoverState state, Successors& next) {
        --state.actions_left;
        const auto act = [&](std::string_view step, Input input) {
            add(next, step, state).controller = graph_.after(state.controller, input).to;
        };
        act("a preferred election is requested", Input::election);
        act("the partition is reassigned to [2, 3]", Input::reassignment);
        act("the leader's disk is full", Input::full_disk);
        if (!state.is_stopping) add(next, "the leader begins to stop", state).is_stopping = true;
    }

    void add_faults(HandoverState state, Successors& next) {
        --state.faults_left;
        const auto strike = [&](std::string_view step, Input input) {
            add(next, step, state).controller = graph_.after(state.controller, input).to;
        };
        strike("300 ms pass", Input::short_wait);
        strike("5 s pass", Input::long_wait);
        if (state.request != kAbsent && state.late_request == kAbsent) {
            HandoverState& to = add(next, "the leader gives up on its heartbeat", state);
            to.late_request = std::exchange(to.request, kAbsent);
        }
        if (state.response != kAbsent) {
            add(next, "the response is lost", state).response = kAbsent;
            state.late_response = std::exchange(state.response, kAbsent);
        }
        strike("another controller takes over", Input::new_controller);
        strike("a controller without handovers takes over", Input::old_controller);
    }

    replication::Leadership leadership_;
    replication::ReplicaTerms options_;
    ControllerGraph graph_;
    Numbered<HandoverHolds> holds_;
    Numbered<HandoverReport> reports_;
    std::map<std::tuple<Offset, LeaderEpoch, BrokerId>, int32_t> images_;
    std::map<std::tuple<int32_t, char, int32_t>, std::pair<int32_t, int32_t>> hold_edges_;
};

}  // namespace

bool handovers_hold(TestFaults bugs) {
    struct Visit {
        const HandoverState* state = nullptr;
        size_t parent = 0;
        std::string_view step{};
    };
    ControllerStates images(bugs);
    HandoverModel model(images[images.create({1, 2, 3}, 1)], bugs);
    std::set<HandoverState> seen{HandoverState()};
    std::vector<Visit> visits{{&*seen.begin()}};
    for (size_t index = 0; index < visits.size(); ++index) {
        const HandoverState& state = *visits[index].state;
        if (const std::string_view violation = model.violation_in(state); !violation.empty()) {
            std::string run;
            for (size_t at = index; at != 0; at = visits[at].parent)
                run.insert(0, fmt::format("      {}\n", visits[at].step));
            fmt::print("violation: {}\n{}", violation, run);
            return false;
        }
        for (const auto& [step, next] : model.successors_of(state)) {
            const auto [stored, is_new] = seen.insert(next);
            if (is_new) visits.push_back({&*stored, index, step});
        }
    }
    fmt::print("handovers, 2 actions, 2 records, 2 faults: {} states hold\n", visits.size());
    return true;
}

}  // namespace ottla::search
