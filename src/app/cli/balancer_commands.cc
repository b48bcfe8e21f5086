// SPDX-License-Identifier: Apache-2.0
#include "app/cli/balancer_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/cli/departure_report.h"
#include "base/backoff.h"
#include "base/settings/balancer.h"
#include "client/retry.h"
#include "health/cluster.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/list_partition_reassignments.h"

namespace ottla::app {

namespace {

using BalancerStatus = protocol::ListPartitionReassignmentsResponse::OttlaBalancer;
using GoalStatus = protocol::ListPartitionReassignmentsResponse::OttlaGoal;

constexpr std::string_view kDecommissionGoal = "decommission";
constexpr Duration kStatusInterval = std::chrono::seconds(1);

Status check_error(int16_t code, const std::optional<std::string>& message) {
    if (code == 0) return {};
    return fail(ErrorCode{code}, message.value_or(std::string(name_of(ErrorCode{code}))));
}

Task<Result<BalancerStatus>> request_status_once(Session session,
                                                 const std::vector<int32_t>& leaving) {
    protocol::ListPartitionReassignmentsRequest request;
    request.topics.emplace();
    request.ottla_balancer = true;
    request.ottla_decommission = leaving;
    CO_TRY(client::Connection* const connection, co_await session.client.any(session.deadline()));
    CO_TRY(auto response, co_await connection->call(std::move(request), session.deadline()));
    CO_TRY_STATUS(check_error(response.error_code, response.error_message));
    if (!response.ottla_balancer.mode.empty()) co_return std::move(response.ottla_balancer);
    co_return fail(ErrorCode::unsupported_version,
                   "the balancer needs Ottla 0.3 or later on every node; `ottla broker drain` and "
                   "`ottla topic balance` work without it");
}

/// It outlasts a failover.
Task<Result<BalancerStatus>> request_status(Session session, const std::vector<int32_t>& leaving) {
    const Instant deadline = session.deadline();
    for (Backoff backoff(session.client.runtime(), kBackgroundBackoff);;) {
        Result<BalancerStatus> status = co_await request_status_once(session, leaving);
        if (status || !client::is_retriable(status.error().code) ||
            session.client.runtime().now() >= deadline)
            co_return status;
        (void)co_await backoff.sleep();
    }
}

Shown size_cell(int64_t bytes) { return {byte_size(bytes), std::to_string(bytes)}; }

/// Of all goals if `goal` is empty.
void print_moves(Session session, const BalancerStatus& status, std::string_view goal) {
    Rows rows{
        .columns = {"topic", "partition", "from", "to", "goal", "state", "bytes", "bytes_left"},
        .rows = {}};
    for (const auto& move : status.moves) {
        if (!goal.empty() && move.goal != goal) continue;
        rows.rows.push_back({move.topic, int64_t{move.partition}, int64_t{move.from},
                             int64_t{move.to}, move.goal, move.is_running ? "running" : "planned",
                             size_cell(move.bytes), size_cell(move.bytes_left)});
    }
    print(render(rows, session.format));
    int64_t more = -std::ssize(rows.rows);
    for (const GoalStatus& one : status.goals)
        more += goal.empty() || one.name == goal ? one.running + one.planned : 0;
    if (more > 0) notice(fmt::format("{} more moves are planned", more));
}

void print_loads(Session session, const BalancerStatus& status) {
    Rows rows{.columns = {"broker", "stored_bytes", "write_rate", "client_rate"}, .rows = {}};
    const auto rate_cell = [](int64_t bytes) {
        return Shown{byte_size(bytes) + "/s", std::to_string(bytes)};
    };
    for (const auto& load : status.loads)
        rows.rows.push_back({int64_t{load.broker_id}, size_cell(load.stored),
                             rate_cell(load.written), rate_cell(load.served)});
    print(render(rows, session.format));
    if (!status.uneven.empty()) notice(status.uneven);
}

const char* goal_state(const GoalStatus& goal) {
    if (!goal.is_enabled) return "off";
    if (goal.running > 0) return "moving";
    if (!goal.blocked.empty()) return "blocked";
    if (!goal.waiting.empty()) return "waiting";
    return goal.planned > 0 ? "moving" : "reached";
}

const std::string& goal_reason(const GoalStatus& goal) {
    return goal.blocked.empty() ? goal.waiting : goal.blocked;
}

class DescribeBalancer final : public Command {
public:
    bool lists_moves = false;
    bool lists_loads = false;

    Task<Status> run(Session session) override {
        const std::vector<int32_t> none;
        CO_TRY(const BalancerStatus status, co_await request_status_once(session, none));
        if (lists_loads) {
            print_loads(session, status);
            co_return Status();
        }
        if (lists_moves) {
            print_moves(session, status, "");
            co_return Status();
        }
        Rows rows{.columns = {"goal", "state", "running", "planned", "bytes_left", "why"},
                  .rows = {}};
        for (const GoalStatus& goal : status.goals) {
            const bool is_at_rest =
                goal.name == "balance" && goal.running == 0 && goal_reason(goal).empty();
            const std::string& why = is_at_rest ? status.uneven : goal_reason(goal);
            rows.rows.push_back({goal.name, goal_state(goal), goal.running, goal.planned,
                                 size_cell(goal.bytes_left),
                                 goal.is_enabled ? why : "ottla.balancer.mode is " + status.mode});
        }
        print(render(rows, session.format));
        for (const auto& broker : status.leaving)
            notice(fmt::format("decommissioned broker {} has {} replicas left", broker.broker_id,
                               broker.replicas));
        co_return Status();
    }
};

class Decommission final : public Command {
public:
    std::vector<int32_t> brokers;
    bool executes = false;
    bool cancels = false;
    bool waits = true;
    bool accepts_loss = false;

    Task<Status> run(Session session) override {
        const std::vector<int32_t> assumed = cancels ? std::vector<int32_t>() : brokers;
        CO_TRY(const BalancerStatus status, co_await request_status_once(session, assumed));
        if (cancels) {
            CO_TRY_STATUS(replicas_left(status));
            co_return co_await change_list(session);
        }
        // Only this plan knows the disks. The controller checks the rest again.
        const std::string why = goal_of(status).blocked;
        if (!why.empty()) co_return fail(ErrorCode::invalid_config, "cannot decommission: " + why);
        CO_TRY_STATUS(co_await change_list(session));
        print_moves(session, status, kDecommissionGoal);
        departure::Places leaving;
        for (const int32_t broker : brokers) leaving.insert({broker});
        DepartureReport report(session, std::move(leaving));
        for (const auto& one : status.leaving) report.add_retiring(one.broker_id);
        CO_TRY(const departure::Verdict verdict, co_await report.look());
        report.warn(verdict);
        const std::string warning = voter_warning(report, verdict);
        if (!warning.empty()) notice(warning);
        notice(executes ? "the controller moves the replicas, also if this command ends; `ottla "
                          "cluster balancer` shows the progress"
                        : "dry run, nothing was changed: add --execute to apply this plan");
        if (executes && waits) co_return co_await wait_until_empty(session, report);
        co_return Status();
    }

private:
    static GoalStatus goal_of(const BalancerStatus& status) {
        const auto found = std::ranges::find(status.goals, kDecommissionGoal, &GoalStatus::name);
        return found == status.goals.end() ? GoalStatus() : *found;
    }

    [[nodiscard]] Result<int64_t> replicas_left(const BalancerStatus& status) const {
        int64_t replicas = 0;
        for (const int32_t broker : brokers) {
            const auto found = std::ranges::find(status.leaving, broker,
                                                 [](const auto& one) { return one.broker_id; });
            if (found == status.leaving.end())
                return fail(ErrorCode::invalid_request,
                            fmt::format("broker {} is not being decommissioned", broker));
            replicas += found->replicas;
        }
        return replicas;
    }

    /// APPEND and SUBTRACT leave the ids of other commands alone.
    Task<Status> change_list(Session session) const {
        constexpr int8_t kBrokerResource = 4;
        constexpr int8_t kAppend = 2;
        constexpr int8_t kSubtract = 3;
        protocol::IncrementalAlterConfigsRequest request;
        request.validate_only = !executes && !cancels;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = kBrokerResource;
        resource.configs.push_back({std::string(setting::kOttlaBalancerDecommission.name),
                                    cancels ? kSubtract : kAppend, number_list(brokers).plain});
        CO_TRY(client::Connection* const connection,
               co_await session.client.any(session.deadline()));
        CO_TRY(const auto response,
               co_await connection->call(std::move(request), session.deadline()));
        for (const auto& one : response.responses)
            CO_TRY_STATUS(check_error(one.error_code, one.error_message));
        co_return Status();
    }

    /// Empty if the quorum can spare these brokers, together with those of earlier commands.
    static std::string voter_warning(const DepartureReport& report,
                                     const departure::Verdict& verdict) {
        const std::optional<bool> is_dynamic = report.is_quorum_dynamic();
        if (!is_dynamic)
            return "before you stop a node, check with `ottla quorum describe` that it is not a "
                   "voter";
        if (verdict.leaving_voters.empty()) return "";
        // The controller removes dynamic voters by itself while three remain.
        if (verdict.keeps_majority && verdict.staying_voters >= 3 && *is_dynamic) return "";
        return fmt::format(
            "node {} will remain a voter of the metadata quorum{}. Keep it running until other "
            "controllers have taken its place (\"Add a controller\" in docs/OPERATIONS.md). To "
            "remove one voter at a time: {}",
            number_list(verdict.leaving_voters).plain,
            verdict.keeps_majority ? "" : ", and the cluster stops without it",
            health::how_to_remove_voter(verdict.leaving_voters.front()));
    }

    Task<Status> wait_until_empty(Session session, DepartureReport& report) const {
        std::string shown;
        std::string advice;
        const std::vector<int32_t> none;
        while (true) {
            CO_TRY(BalancerStatus status, co_await request_status(session, none));
            // A broker leaves the list when it is unregistered, or by --cancel.
            const bool are_listed = replicas_left(status).has_value();
            if (!are_listed) {
                CO_TRY(status, co_await request_status(session, brokers));
            }
            CO_TRY(int64_t replicas, replicas_left(status));
            if (replicas == 0) {
                CO_TRY(const departure::Verdict verdict, co_await report.settle());
                // An undelete may just have given it replicas again.
                replicas = verdict.replica_count();
                advice = voter_warning(report, verdict);
                if (replicas == 0) CO_TRY_STATUS(report.conclude(verdict, accepts_loss));
                if (replicas == 0) break;
            }
            const GoalStatus goal = goal_of(status);
            if (!are_listed && goal.running == 0)
                co_return fail(ErrorCode::cancelled, "the decommission was cancelled");
            const std::string line =
                fmt::format("{} replicas and {} left{}{}", replicas, byte_size(goal.bytes_left),
                            goal_reason(goal).empty() ? "" : "; ", goal_reason(goal));
            if (std::exchange(shown, line) != line) notice(line);
            (void)co_await session.client.runtime().sleep_for(kStatusInterval);
        }
        if (advice.empty()) advice = "stop it, and the controller unregisters it a minute later";
        notice(fmt::format("broker {} is empty: {}", number_list(brokers).plain, advice));
        co_return Status();
    }
};

}  // namespace

Result<std::unique_ptr<Command>> read_balancer(Arguments& arguments) {
    auto command = std::make_unique<DescribeBalancer>();
    command->lists_moves = arguments.flag("--moves");
    command->lists_loads = arguments.flag("--load");
    if (command->lists_moves && command->lists_loads)
        return usage_error("--moves and --load exclude each other");
    return command;
}

Result<std::unique_ptr<Command>> read_decommission(Arguments& arguments) {
    auto command = std::make_unique<Decommission>();
    command->executes = arguments.flag("--execute");
    command->cancels = arguments.flag("--cancel");
    command->waits = !arguments.flag("--no-wait");
    command->accepts_loss = arguments.flag("--accept-loss");
    if (command->executes && command->cancels)
        return usage_error("--execute and --cancel exclude each other");
    if (!command->executes && !command->waits) return usage_error("--no-wait requires --execute");
    for (const std::string& word : arguments.words()) {
        const auto id = parse_node_id(word);
        if (!id) return usage_error(fmt::format("{} is not a broker id", word));
        if (std::ranges::count(command->brokers, *id) == 0) command->brokers.push_back(*id);
    }
    if (command->brokers.empty()) return usage_error("broker decommission requires a broker id");
    return command;
}

}  // namespace ottla::app
