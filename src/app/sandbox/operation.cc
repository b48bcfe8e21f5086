// SPDX-License-Identifier: Apache-2.0
#include "app/sandbox/operation.h"

#include <fmt/format.h>

#include <algorithm>

#include "app/cli/requests.h"
#include "app/common/error_text.h"
#include "app/sandbox/probes.h"
#include "base/coordinator_topics.h"
#include "base/uuid.h"
#include "client/administration.h"
#include "client/retry.h"
#include "protocol/find_coordinator.h"

namespace ottla::app::sandbox {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRequestGrace = 1s;
/// How long a wait for a group may last once standard input is closed.
constexpr Duration kTimeoutWithoutInput = 5s;

std::unexpected<Error> impossible(std::string why) {
    return fail(ErrorCode::invalid_argument, std::move(why));
}

std::vector<Endpoint> addresses_of(std::span<const NodeLayout> nodes) {
    std::vector<Endpoint> addresses;
    for (const NodeLayout& node : nodes) addresses.push_back(node.broker);
    return addresses;
}

/// It checks the cluster's id: with --port, another sandbox's node may be the first to listen.
client::ConnectionOptions connection_to(const Layout& layout) {
    return {.client_id = "ottla-sandbox", .cluster_id = layout.cluster_id};
}

}  // namespace

Operation::Operation(Supervisor& supervisor, Ports ports, Duration timeout)
    : supervisor_(supervisor), ports_(ports), begin_(ports.runtime.now()), timeout_(timeout) {}

Task<> Operation::close() {
    if (client_) co_await client_->close();
}

client::Client& Operation::client(std::span<const NodeLayout> running) {
    if (!client_)
        client_.emplace(ports_, addresses_of(running), connection_to(supervisor_.layout()));
    return *client_;
}

template <class Message>
Task<Result<typename Message::Response>> Operation::call_separately(Message request) {
    const Layout& layout = supervisor_.layout();
    client::Client own(ports_, addresses_of(layout.nodes), connection_to(layout));
    const Session session{.client = own, .timeout = request_deadline() - ports_.runtime.now()};
    auto response = co_await call_any(session, std::move(request));
    co_await own.close();
    co_return response;
}

Instant Operation::request_deadline() const { return begin_ + timeout_ + kRequestGrace; }

std::vector<NodeLayout> Operation::running_nodes() const {
    std::vector<NodeLayout> nodes = supervisor_.layout().nodes;
    std::erase_if(nodes, [this](const NodeLayout& node) {
        return supervisor_.node(node.id).state != NodeState::running;
    });
    return nodes;
}

bool Operation::has_quorum() const {
    return 2 * running_nodes().size() > supervisor_.layout().nodes.size();
}

Status Operation::expect(int32_t id, bool is_fine) const {
    if (is_fine) return {};
    const NodeProcess node = supervisor_.node(id);
    if (!node.failure.empty()) return impossible(node.failure);
    constexpr const char* kStates[] = {"not running", "already running", "paused"};
    return impossible(fmt::format("node {} is {}", id, kStates[static_cast<size_t>(node.state)]));
}

template <class Attempt>
Task<Status> Operation::retry(Attempt attempt) {
    for (std::string missing;;) {
        Status done = co_await attempt();
        for (const int32_t id : needed_nodes_)
            CO_TRY_STATUS(expect(id, supervisor_.node(id).state != NodeState::stopped));
        if (done || (done.error().code != kNotYet && !client::is_retriable(done.error().code)))
            co_return done;
        // A request that the deadline has cut short says less than the attempt before it.
        if (missing.empty() || done.error().code != ErrorCode::request_timed_out)
            missing = error_text(done.error());
        if (ends_with_input_ && supervisor_.is_input_closed())
            timeout_ = std::min(timeout_, kTimeoutWithoutInput);
        const Duration waited = ports_.runtime.now() - begin_;
        if (waited >= timeout_) {
            co_return fail(ErrorCode::request_timed_out,
                           fmt::format("{} after {} ms", missing, timeout_ / 1ms));
        }
        // Polling adds a small fraction to any wait, and a long wait costs little.
        (void)co_await ports_.runtime.sleep_for(std::clamp<Duration>(waited / 32, 1ms, 250ms));
    }
}

Task<Status> Operation::check_state(int32_t id, NodeState state) {
    const NodeProcess node = supervisor_.node(id);
    if (node.state == state) co_return Status();
    CO_TRY_STATUS(expect(id, node.state != NodeState::stopped));
    co_return fail(kNotYet, fmt::format("node {} has not {}", id,
                                        state == NodeState::running ? "resumed" : "stopped"));
}

Task<Status> Operation::check_cluster() {
    // Without a quorum no leader changes, so clients have seen all that there is to see.
    const std::vector<NodeLayout> running = running_nodes();
    if (running.empty() || !has_quorum()) co_return Status();
    CO_TRY_STATUS(co_await probe_cluster(client(running), running, request_deadline()));
    co_return Status();
}

Task<Status> Operation::create_topics(const Options& options) {
    if (options.topics.empty()) co_return Status();
    protocol::CreateTopicsRequest request;
    request.topics = options.topics;
    request.timeout_ms = static_cast<int32_t>(timeout_ / 1ms);
    CO_TRY(const auto response, co_await call_separately(std::move(request)));
    for (const auto& topic : response.topics) {
        const ErrorCode code{topic.error_code};
        if (code == ErrorCode::none || code == ErrorCode::topic_already_exists) continue;
        co_return fail(code, fmt::format("cannot create the topic {}: {}", topic.name,
                                         topic.error_message.value_or(std::string(name_of(code)))));
    }
    co_return Status();
}

Task<Status> Operation::create_coordinator(int8_t key_type) {
    protocol::FindCoordinatorRequest request;
    request.key_type = key_type;
    // The key has the form that a share coordinator requires.
    request.coordinator_keys = {fmt::format("sandbox:{}:0", to_string(Uuid()))};
    CO_TRY(const auto response, co_await call_separately(std::move(request)));
    for (const auto& found : response.coordinators) {
        if (found.error_code != 0)
            co_return fail(ErrorCode{found.error_code}, found.error_message.value_or(""));
    }
    co_return Status();
}

Task<Status> Operation::prepare(const Options& options) {
    for (const NodeLayout& node : supervisor_.layout().nodes) needed_nodes_.push_back(node.id);
    CO_TRY_STATUS(co_await retry([this] { return check_cluster(); }));
    std::vector<Task<Status>> creations;
    creations.push_back(retry([&] { return create_topics(options); }));
    for (const CoordinatorTopic& topic : kCoordinatorTopics)
        creations.push_back(retry([&] { return create_coordinator(topic.key_type); }));
    const std::vector<Status> results = co_await when_all(ports_.runtime, std::move(creations));
    for (const Status& created : results) {
        if (!created) co_return created;
    }
    co_return co_await retry([this] { return check_cluster(); });
}

Task<Status> Operation::signal_node(int32_t id, int signal, NodeState result) {
    const NodeState state = supervisor_.node(id).state;
    CO_TRY_STATUS(expect(id, state != NodeState::stopped && state != result));
    if (result != NodeState::stopped) needed_nodes_ = {id};
    supervisor_.send(id, signal);
    CO_TRY_STATUS(co_await retry([&] { return check_state(id, result); }));
    co_return co_await retry([this] { return check_cluster(); });
}

Task<Status> Operation::start_node(int32_t id) {
    CO_TRY_STATUS(expect(id, supervisor_.node(id).state == NodeState::stopped));
    CO_TRY_STATUS(supervisor_.start(id));
    needed_nodes_ = {id};
    co_return co_await retry([this] { return check_cluster(); });
}

Task<Status> Operation::read_leader(const TopicPartition& partition, Response& response) {
    const std::vector<NodeLayout> running = running_nodes();
    if (running.empty()) co_return impossible("no node is running");
    CO_TRY(const Views views, co_await request_views(client(running), running, request_deadline()));
    CO_TRY(const PartitionView found, find_partition(views, partition));
    response.node = found.leader_id;
    if (views.contains(found.leader_id)) co_return Status();
    co_return fail(kNotYet, fmt::format("{}-{} has no running leader", partition.topic,
                                        found.partition_index));
}

Task<Status> Operation::move_leader(const TopicPartition& partition, int32_t id) {
    const std::vector<NodeLayout> running = running_nodes();
    CO_TRY_STATUS(expect(id, std::ranges::count(running, id, &NodeLayout::id) != 0));
    if (!has_quorum()) co_return impossible("no leader can move while only one node is running");
    CO_TRY(const Views views, co_await probe_cluster(client(running), running, request_deadline()));
    CO_TRY(const PartitionView found, find_partition(views, partition));
    const bool is_preferred = found.replica_nodes.front() == id;
    if (is_preferred && found.leader_id == id) co_return Status();
    // An election chooses the preferred replica, so the leader also stays through later elections.
    client::Administration administration(*client_);
    const std::vector<client::PartitionReplicas> wanted{
        {partition.topic, found.partition_index, led_by(found.replica_nodes, id)}};
    if (is_preferred) {
        CO_TRY_STATUS(co_await administration.elect(client::ElectionType::preferred, wanted,
                                                    request_deadline()));
    } else {
        CO_TRY_STATUS(co_await administration.reassign(wanted, request_deadline()));
    }
    co_return fail(kNotYet, fmt::format("node {} does not lead {}-{}", id, partition.topic,
                                        found.partition_index));
}

Task<Result<Response>> Operation::run(const Request& request) {
    const int32_t id = request.node;
    Response response;
    Status done;
    switch (request.action) {
        case Action::stop: done = co_await signal_node(id, SIGTERM, NodeState::stopped); break;
        case Action::kill: done = co_await signal_node(id, SIGKILL, NodeState::stopped); break;
        case Action::pause: done = co_await signal_node(id, SIGSTOP, NodeState::paused); break;
        case Action::resume: done = co_await signal_node(id, SIGCONT, NodeState::running); break;
        case Action::start:
            done = co_await start_node(id);
            response.pid = supervisor_.node(id).pid;
            break;
        case Action::move_leader:
            done = co_await retry([&] { return move_leader(request.partition, id); });
            break;
        case Action::leader:
            done = co_await retry([&] { return read_leader(request.partition, response); });
            break;
        case Action::wait_for_group: {
            const std::vector<NodeLayout> running = running_nodes();
            if (running.empty()) co_return impossible("no node is running");
            ends_with_input_ = true;
            done = co_await retry(
                [&] { return probe_group(client(running), request, request_deadline()); });
        }
    }
    if (!done) co_return std::unexpected(done.error());
    co_return response;
}

}  // namespace ottla::app::sandbox
