// SPDX-License-Identifier: Apache-2.0
// ottla quorum describe|add-voter|remove-voter|unregister
#include <fmt/format.h>

#include <algorithm>

#include "app/cli/cli.h"
#include "app/cli/take_survey.h"
#include "app/cli/usage.h"
#include "app/restore/recover_command.h"
#include "base/uuid.h"
#include "client/administration.h"
#include "health/cluster.h"

namespace ottla::app {

namespace quorum_verbs {
namespace {

using Replica = protocol::DescribeQuorumResponse::ReplicaState;

/// A controller that fetched so recently is running.
constexpr int64_t kRunningMs = 10'000;

/// A node whose metadata directory has changed is listed with both for a while. The later one counts.
const Replica* find(const std::vector<Replica>& replicas, int32_t id) {
    const Replica* found = nullptr;
    for (const Replica& one : replicas) {
        if (one.replica_id == id &&
            (found == nullptr || one.last_fetch_timestamp > found->last_fetch_timestamp))
            found = &one;
    }
    return found;
}

/// The clock of the leader, which wrote all of these times.
int64_t now_of(const client::Quorum& quorum) {
    const Replica* const leader = find(quorum.state.current_voters, quorum.state.leader_id);
    return leader == nullptr ? -1 : leader->last_fetch_timestamp;
}

void warn_of_two(int64_t voters) {
    if (voters != 2) return;
    print_error(
        "ottla: a quorum of two voters cannot tolerate the failure of either; use one or "
        "three\n");
}

class Describe final : public Command {
public:
    Task<Status> run(Session session) override {
        Rows rows{.columns = {"node", "role", "epoch", "log_end", "lag", "caught_up_ms_ago",
                              "address", "directory"},
                  .rows = {}};
        const Instant deadline = session.deadline();
        Result<client::Quorum> response = co_await request_confirmed_quorum(session, std::nullopt);
        while (!response && response.error().code == ErrorCode::request_timed_out) {
            CO_TRY(const Survey survey, co_await take_survey(session));
            if (survey.has_lost_quorum()) {
                add_own_views(survey, rows);
                print(render(rows, session.format));
                co_return fail(ErrorCode::not_controller, describe_lost_quorum(survey));
            }
            if (session.client.runtime().now() >= deadline) break;
            response = co_await request_confirmed_quorum(session, source_of(survey));
        }
        CO_TRY(const client::Quorum quorum, std::move(response));
        for (const Replica& voter : quorum.state.current_voters) {
            const bool leads = voter.replica_id == quorum.state.leader_id;
            rows.rows.push_back(row_of(quorum, voter, leads ? "leader" : "voter"));
        }
        for (const Replica& observer : quorum.state.observers) {
            rows.rows.push_back(row_of(quorum, observer, "observer"));
        }
        print(render(rows, session.format));
        if (const auto voters = health::check_voters(quorum.state);
            voters.verdict == health::Verdict::broken) {
            co_return fail(ErrorCode::not_controller,
                           "the leader has lost its majority: " + voters.why);
        }
        co_return Status();
    }

private:
    /// Without a leader: each voter as it describes itself.
    static void add_own_views(const Survey& survey, Rows& rows) {
        const Cell unknown = std::monostate{};
        for (const auto& voter : survey.cluster.ottla_voters) {
            const SurveyedBroker* const node = survey.find(voter.node_id);
            const bool responds = node != nullptr && node->view && node->view->ottla_node_id >= 0;
            const char* role = "unknown";
            if (node != nullptr && node->is_unreachable()) role = "unreachable";
            if (responds) role = "voter";
            rows.rows.push_back(
                {int64_t{voter.node_id}, role,
                 responds ? Cell(int64_t{node->view->ottla_quorum_epoch}) : unknown,
                 responds ? Cell(node->view->ottla_metadata_end) : unknown, unknown, unknown,
                 to_string(Endpoint{voter.host, static_cast<uint16_t>(voter.port)}),
                 voter.directory_id.is_zero() ? unknown : Cell(to_string(voter.directory_id))});
        }
    }
    static std::vector<Cell> row_of(const client::Quorum& quorum,
                                    const Replica& one,
                                    std::string role) {
        const Replica* const leader = find(quorum.state.current_voters, quorum.state.leader_id);
        const Cell lag = leader == nullptr || one.log_end_offset < 0
                             ? Cell(std::monostate{})
                             : Cell(leader->log_end_offset - one.log_end_offset);
        const Cell caught_up = one.last_caught_up_timestamp < 0
                                   ? Cell(std::monostate{})
                                   : Cell(now_of(quorum) - one.last_caught_up_timestamp);
        return {int64_t{one.replica_id},
                std::move(role),
                int64_t{quorum.state.leader_epoch},
                one.log_end_offset,
                lag,
                caught_up,
                address_of(quorum, one),
                to_string(one.replica_directory_id)};
    }
    static Cell address_of(const client::Quorum& quorum, const Replica& one) {
        for (const auto& node : quorum.nodes) {
            if (node.node_id != one.replica_id || node.listeners.empty()) continue;
            return to_string(Endpoint{node.listeners[0].host, node.listeners[0].port});
        }
        return std::monostate{};
    }
};

class AddVoter final : public Command {
public:
    int32_t id = -1;
    Endpoint at;
    std::optional<std::string> listener;

    Task<Status> run(Session session) override {
        client::Administration administration(session.client);
        CO_TRY(const client::Quorum quorum, co_await administration.quorum(session.deadline()));
        const Replica* const observer = find(quorum.state.observers, id);
        if (observer == nullptr) {
            const bool is_voter = find(quorum.state.current_voters, id) != nullptr;
            co_return fail(
                ErrorCode::invalid_request,
                is_voter
                    ? fmt::format("controller {} is already a voter", id)
                    : fmt::format("node {} is not an observer of the metadata quorum: start that "
                                  "controller first",
                                  id));
        }
        if (find(quorum.state.current_voters, id) != nullptr) {
            co_return fail(ErrorCode::invalid_request,
                           fmt::format("node {0} is a voter with another directory: if its disk "
                                       "has changed, run `ottla quorum remove-voter {0}` first",
                                       id));
        }
        const client::Voter voter{id, observer->replica_directory_id};
        CO_TRY_STATUS(
            co_await administration.add_voter(voter, listener_of(quorum), at, session.deadline()));
        const auto voters = static_cast<int64_t>(quorum.state.current_voters.size()) + 1;
        print(render({.columns = {"added", "voters"}, .rows = {{int64_t{id}, voters}}},
                     session.format));
        warn_of_two(voters);
        co_return Status();
    }

private:
    /// The name under which the leader reaches the other voters.
    [[nodiscard]] std::string listener_of(const client::Quorum& quorum) const {
        if (listener) return *listener;
        for (const auto& node : quorum.nodes) {
            if (node.node_id == quorum.state.leader_id && !node.listeners.empty())
                return node.listeners[0].name;
        }
        return "CONTROLLER";
    }
};

class RemoveVoter final : public Command {
public:
    int32_t id = -1;
    bool is_forced = false;

    Task<Status> run(Session session) override {
        client::Administration administration(session.client);
        CO_TRY(const client::Quorum quorum, co_await administration.quorum(session.deadline()));
        const Replica* const voter = find(quorum.state.current_voters, id);
        if (voter == nullptr) {
            co_return fail(ErrorCode::invalid_request, fmt::format("node {} is not a voter", id));
        }
        const bool runs = now_of(quorum) - voter->last_fetch_timestamp < kRunningMs;
        if (runs && !is_forced) {
            co_return fail(
                ErrorCode::invalid_request,
                fmt::format(
                    "controller {} is still running and may rejoin as a voter: stop it and wait "
                    "ten seconds, or use --force",
                    id));
        }
        const client::Voter gone{id, voter->replica_directory_id};
        CO_TRY_STATUS(co_await administration.remove_voter(gone, session.deadline()));
        const auto voters = static_cast<int64_t>(quorum.state.current_voters.size()) - 1;
        print(render({.columns = {"removed", "voters"}, .rows = {{int64_t{id}, voters}}},
                     session.format));
        warn_of_two(voters);
        co_return Status();
    }
};

class UnregisterController final : public Command {
public:
    explicit UnregisterController(int32_t id) : id_(id) {}

    Task<Status> run(Session session) override {
        client::Administration administration(session.client);
        CO_TRY_STATUS(co_await administration.unregister_controller(id_, session.deadline()));
        print(render({.columns = {"unregistered"}, .rows = {{int64_t{id_}}}}, session.format));
        co_return Status();
    }

private:
    int32_t id_;
};

Result<std::unique_ptr<Command>> read_add(Arguments& arguments) {
    auto add = std::make_unique<AddVoter>();
    const auto id = parse_node_id(arguments.word().value_or(""));
    const auto address = arguments.word();
    if (!id || !address) return fail(ErrorCode::invalid_argument, std::string(kQuorumUsage));
    add->id = *id;
    TRY(const auto endpoints, client::parse_bootstrap(*address));
    add->at = endpoints.front();
    TRY(add->listener, arguments.option("--listener"));
    return add;
}

Result<std::unique_ptr<Command>> read_remove(Arguments& arguments) {
    auto remove = std::make_unique<RemoveVoter>();
    const auto id = parse_node_id(arguments.word().value_or(""));
    if (!id) return fail(ErrorCode::invalid_argument, std::string(kQuorumUsage));
    remove->id = *id;
    remove->is_forced = arguments.flag("--force");
    return remove;
}

Result<std::unique_ptr<Command>> read_quorum_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "describe") return std::make_unique<Describe>();
    if (verb == "add-voter") return read_add(arguments);
    if (verb == "remove-voter") return read_remove(arguments);
    if (verb == "unregister") {
        const auto id = parse_node_id(arguments.word().value_or(""));
        if (id) return std::make_unique<UnregisterController>(*id);
    }
    return fail(ErrorCode::invalid_argument, std::string(kQuorumUsage));
}

}  // namespace
}  // namespace quorum_verbs

int quorum_command(Arguments arguments) {
    if (Arguments rest = arguments; rest.word() == "recover")
        return recover_command(std::move(rest));
    return run_parsed(std::move(arguments), quorum_verbs::read_quorum_command);
}

}  // namespace ottla::app
