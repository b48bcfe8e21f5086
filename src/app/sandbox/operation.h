// SPDX-License-Identifier: Apache-2.0
// Operation: the start of a sandbox, or one of its commands. It acts on the nodes, and returns when
// clients can see the effect or when its timeout has passed. It has a client of its own, which knows
// nothing from before.
#pragma once

#include "app/sandbox/conditions.h"
#include "app/sandbox/supervisor.h"

namespace ottla::app::sandbox {

class Operation {
public:
    Operation(Supervisor& supervisor, Ports ports, Duration timeout);

    /// Waits for the new nodes, and creates the topics, also those of the coordinators.
    Task<Status> prepare(const Options& options);
    Task<Result<Response>> run(const Request& request);
    /// Call it before the destructor.
    Task<> close();

private:
    /// Repeats `attempt`, which returns a Task<Status>, while its error may pass.
    template <class Attempt>
    Task<Status> retry(Attempt attempt);

    /// On a connection of its own, so that it does not wait for other requests.
    template <class Message>
    Task<Result<typename Message::Response>> call_separately(Message request);
    Task<Status> create_topics(const Options& options);
    Task<Status> create_coordinator(int8_t key_type);
    Task<Status> signal_node(int32_t id, int signal, NodeState result);
    Task<Status> start_node(int32_t id);
    Task<Status> check_state(int32_t id, NodeState state);
    Task<Status> check_cluster();
    Task<Status> read_leader(const TopicPartition& partition, Response& response);
    Task<Status> move_leader(const TopicPartition& partition, int32_t id);

    /// Fails with the state that the node is in.
    [[nodiscard]] Status expect(int32_t id, bool is_fine) const;
    [[nodiscard]] std::vector<NodeLayout> running_nodes() const;
    [[nodiscard]] bool has_quorum() const;
    /// At least one node must be running.
    client::Client& client(std::span<const NodeLayout> running);
    /// A request that begins before the timeout may finish after it.
    [[nodiscard]] Instant request_deadline() const;

    Supervisor& supervisor_;
    Ports ports_;
    const Instant begin_;
    Duration timeout_;
    /// The operation fails as soon as one of these has stopped.
    std::vector<int32_t> needed_nodes_;
    bool ends_with_input_ = false;
    std::optional<client::Client> client_;
};

}  // namespace ottla::app::sandbox
