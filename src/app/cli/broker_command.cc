// SPDX-License-Identifier: Apache-2.0
// ottla broker list|drain|uncordon|unregister
#include <fmt/format.h>

#include <algorithm>

#include "app/cli/balancer_commands.h"
#include "app/cli/departure_report.h"
#include "app/cli/drain_directory.h"
#include "app/cli/moving.h"
#include "app/cli/take_survey.h"
#include "app/cli/usage.h"
#include "client/administration.h"
#include "health/cluster.h"
#include "protocol/describe_log_dirs.h"

namespace ottla::app {

namespace broker_verbs {
namespace {

using protocol::DescribeLogDirsResponse;

/// Of one broker's log directories together; nothing where it does not answer.
struct Disk {
    std::optional<int64_t> used;
    std::optional<int64_t> free;
    Cell is_cordoned = std::monostate{};
};

Task<Disk> ask_disk(Session session, int32_t id) {
    Disk disk;
    const auto connection = co_await session.client.broker(BrokerId{id}, session.deadline());
    if (!connection) co_return disk;
    const auto answer =
        co_await (*connection)->call(protocol::DescribeLogDirsRequest{}, session.deadline());
    if (!answer) co_return disk;
    disk.used = 0;
    disk.is_cordoned = std::ranges::all_of(
        answer->results, &DescribeLogDirsResponse::DescribeLogDirsResult::is_cordoned);
    for (const DescribeLogDirsResponse::DescribeLogDirsResult& directory : answer->results) {
        if (directory.usable_bytes >= 0) disk.free = disk.free.value_or(0) + directory.usable_bytes;
        for (const auto& topic : directory.topics) {
            for (const auto& partition : topic.partitions) *disk.used += partition.partition_size;
        }
    }
    co_return disk;
}

Cell cell_of(const std::optional<int64_t>& number) {
    if (number) return *number;
    return std::monostate{};
}

/// Without an active controller, nobody is fenced or unfenced.
const char* state_of(const Survey& survey, int32_t id) {
    const SurveyedBroker* const broker = survey.find(id);
    if (broker == nullptr) return "unknown";
    const bool is_stale = survey.has_lost_quorum();
    if (broker->is_fenced) return is_stale && !broker->is_unreachable() ? "unknown" : "fenced";
    if (broker->is_unreachable()) return "unreachable";
    return is_stale && !broker->view ? "unknown" : "live";
}

class List final : public Command {
public:
    Task<Status> run(Session session) override {
        CO_TRY(const Survey survey, co_await take_survey(session));
        const protocol::DescribeClusterResponse& cluster = survey.cluster;
        if (survey.has_lost_quorum()) print_error("ottla: " + describe_lost_quorum(survey) + "\n");
        CO_TRY(const Placed placed, co_await ask_placement(session));
        CO_TRY_STATUS(co_await session.client.brokers(session.deadline()));
        Rows rows{.columns = {"broker", "state", "rack", "address", "replicas", "preferred_leaders",
                              "used_bytes", "free_bytes", "cordoned"},
                  .rows = {}};
        for (const auto& broker : cluster.brokers) {
            int64_t replicas = 0;
            int64_t leaders = 0;
            for (const PlacedPartition& partition : placed.partitions) {
                const bool is_there = partition.is_on(broker.broker_id);
                replicas += is_there ? 1 : 0;
                leaders += is_there && partition.replicas.front() == broker.broker_id ? 1 : 0;
            }
            Disk disk;
            const SurveyedBroker* const asked = survey.find(broker.broker_id);
            const bool responds = asked != nullptr && asked->view && !asked->is_unreachable();
            if (!broker.is_fenced && responds) disk = co_await ask_disk(session, broker.broker_id);
            rows.rows.push_back(
                {int64_t{broker.broker_id}, state_of(survey, broker.broker_id),
                 broker.rack ? Cell(*broker.rack) : Cell(std::monostate{}),
                 to_string(Endpoint{broker.host, static_cast<uint16_t>(broker.port)}), replicas,
                 leaders, cell_of(disk.used), cell_of(disk.free), disk.is_cordoned});
        }
        std::ranges::sort(rows.rows);
        print(render(rows, session.format));
        co_return Status();
    }
};

/// Neither draining nor unregistering takes a node out of the metadata quorum.
void warn_if_voter(const departure::Verdict& verdict) {
    for (const int32_t node : verdict.leaving_voters) {
        notice(
            fmt::format("node {} remains a voter of the metadata quorum, so the cluster {} "
                        "without it. To remove it: {}",
                        node, verdict.keeps_majority ? "is not healthy" : "stops",
                        health::how_to_remove_voter(node)));
    }
}

class Drain final : public Command {
public:
    int32_t broker = -1;
    std::optional<std::string> log_dir;
    MoveWish wish;
    bool accepts_loss = false;

    Task<Status> run(Session session) override {
        if (log_dir) {
            departure::Place place{broker, *log_dir};
            co_return co_await drain_directory(session, std::move(place), wish, accepts_loss);
        }
        // A plan that cannot work leaves the broker as it is. The second one has the newest topics too.
        CO_TRY(Plan plan, co_await make_plan(session));
        DepartureReport report(session, {departure::Place{broker}});
        CO_TRY(const departure::Verdict verdict, co_await report.look());
        warn_if_voter(verdict);
        if (wish.execute) {
            co_await cordon(session);
            CO_TRY(plan, co_await make_plan(session));
        }
        const bool has_moves = !plan.moves.empty() || !plan.left.empty();
        if (has_moves) report.warn(verdict);
        CO_TRY_STATUS(
            co_await show_and_move(session, std::move(plan.moves), std::move(plan.left), wish));
        if (wish.execute) co_return co_await finish(session, report);
        co_return has_moves ? Status() : report.conclude(verdict, accepts_loss);
    }

private:
    /// Topics can be deleted or undeleted during the moves, so only the verdict after them counts.
    Task<Status> finish(Session session, DepartureReport& report) const {
        constexpr int kMaxRounds = 10;
        for (int round = 1;; ++round) {
            CO_TRY(const departure::Verdict verdict, co_await report.settle());
            if (verdict.replicas.empty()) co_return report.conclude(verdict, accepts_loss);
            const std::string left =
                fmt::format("broker {} still has {} replica(s), first of topic {}", broker,
                            verdict.replica_count(), verdict.replicas.front().name);
            CO_TRY(Plan plan, co_await make_plan(session));
            if (round == kMaxRounds || !plan.left.empty())
                co_return fail(ErrorCode::replica_not_available, left + ": repeat this command");
            if (plan.moves.empty()) {
                CO_TRY_STATUS(co_await session.client.runtime().sleep_for(std::chrono::seconds(1)));
                continue;
            }
            notice(left + ": moving them too");
            CO_TRY_STATUS(co_await move_replicas(session, std::move(plan.moves), wish));
        }
    }

    struct Plan {
        std::vector<Move> moves;
        std::vector<Left> left;
    };

    Task<Result<Plan>> make_plan(Session session) const {
        CO_TRY(Placed placed, co_await ask_destinations(session));
        Placement placement(placed.places, std::move(placed.partitions));
        CO_TRY(auto moves, placement.drain(broker));
        co_return Plan{std::move(moves), placement.left()};
    }

    /// A broker that is down, or of an older version, cannot be cordoned, and is drained all the same.
    Task<> cordon(Session session) const {
        const auto live = co_await session.client.brokers(session.deadline());
        if (live && std::ranges::count(*live, BrokerId{broker}) == 0) co_return;
        const Status done = co_await set_cordoned(session, broker, true);
        if (done) {
            notice(
                fmt::format("broker {0} is cordoned, and gets no new partitions until `ottla "
                            "broker uncordon {0}`",
                            broker));
        } else {
            notice(fmt::format(
                "broker {} is not cordoned, and can get new partitions while it runs. Stop it "
                "before you drain another broker, or its trash counts as staying: {}",
                broker, error_text(done.error())));
        }
    }
};

class Uncordon final : public Command {
public:
    int32_t broker = -1;

    Task<Status> run(Session session) override { return set_cordoned(session, broker, false); }
};

class Unregister final : public Command {
public:
    int32_t broker = -1;
    bool is_forced = false;

    Task<Status> run(Session session) override {
        client::Administration administration(session.client);
        CO_TRY(const auto cluster, co_await administration.cluster(session.deadline()));
        const auto known =
            std::ranges::find(cluster.brokers, broker,
                              &client::DescribeClusterResponse::DescribeClusterBroker::broker_id);
        if (known != cluster.brokers.end() && !known->is_fenced) {
            co_return fail(
                ErrorCode::invalid_request,
                fmt::format("broker {} is still running and would register again: stop it first",
                            broker));
        }
        DepartureReport report(session, {departure::Place{broker}});
        CO_TRY(const departure::Verdict verdict, co_await report.look());
        const int64_t left = verdict.replica_count();
        if (left > 0 && !is_forced) {
            co_return fail(
                ErrorCode::invalid_request,
                fmt::format(
                    "{} partitions still have a replica on broker {}: move them with `ottla broker "
                    "drain {} --execute`, or use --force to abandon those replicas",
                    left, broker, broker));
        }
        CO_TRY_STATUS(co_await administration.unregister_broker(broker, session.deadline()));
        const Rows rows{.columns = {"unregistered"}, .rows = {{int64_t{broker}}}};
        print(render(rows, session.format));
        report.show(verdict);
        warn_if_voter(verdict);
        co_return Status();
    }
};

Result<int32_t> take_id(Arguments& arguments, std::string_view verb) {
    const auto id = parse_node_id(arguments.word().value_or(""));
    if (id) return *id;
    return fail(ErrorCode::invalid_argument, fmt::format("broker {} requires a broker id", verb));
}

Result<std::unique_ptr<Command>> read_broker_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "list") return std::make_unique<List>();
    if (verb == "decommission") return read_decommission(arguments);
    if (verb == "drain") {
        auto drain = std::make_unique<Drain>();
        TRY(drain->wish, take_move_wish(arguments));
        TRY(drain->log_dir, arguments.option("--log-dir"));
        if (drain->log_dir == "") return usage_error("--log-dir requires a path");
        drain->accepts_loss = arguments.flag("--accept-loss");
        TRY(drain->broker, take_id(arguments, verb));
        return drain;
    }
    if (verb == "uncordon") {
        auto uncordon = std::make_unique<Uncordon>();
        TRY(uncordon->broker, take_id(arguments, verb));
        return uncordon;
    }
    if (verb == "unregister") {
        auto unregister = std::make_unique<Unregister>();
        unregister->is_forced = arguments.flag("--force");
        TRY(unregister->broker, take_id(arguments, verb));
        return unregister;
    }
    return fail(ErrorCode::invalid_argument, std::string(kBrokerUsage));
}

}  // namespace
}  // namespace broker_verbs

int broker_command(Arguments arguments) {
    return run_parsed(std::move(arguments), broker_verbs::read_broker_command);
}

}  // namespace ottla::app
