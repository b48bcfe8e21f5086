// SPDX-License-Identifier: Apache-2.0
// ottla cluster health | new-id
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "app/cli/cluster_checks.h"
#include "app/cli/take_survey.h"
#include "app/cli/usage.h"
#include "base/uuid.h"
#include "client/administration.h"

namespace ottla::app {

namespace {

Task<Result<std::vector<Check>>> run_checks(Session session) {
    CO_TRY(Survey survey, co_await take_survey(session));
    Result<client::Quorum> quorum = fail(ErrorCode::not_controller);
    if (!survey.has_lost_quorum()) {
        const Instant began = session.client.runtime().now();
        quorum = co_await request_confirmed_quorum(session, source_of(survey));
        if (session.client.runtime().now() - began > std::chrono::seconds(1)) {
            CO_TRY(survey, co_await take_survey(session));
        }
    }
    CO_TRY(client::Connection* const source,
           co_await connect_to_source(session, source_of(survey)));
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    CO_TRY(const auto metadata, co_await source->call(std::move(request), session.deadline()));
    std::vector<Check> checks;
    if (survey.has_lost_quorum()) {
        checks = checks_without_controller(survey, metadata, describe_lost_quorum(survey));
    } else if (!quorum && quorum.error().code == ErrorCode::cluster_authorization_failed) {
        const std::string why = "this user lacks the ACL Describe on the cluster";
        checks = {{"controller", Verdict::unknown, why},
                  {"voters", Verdict::unknown, why},
                  check_brokers(survey.cluster),
                  check_leaders(metadata),
                  check_replicas(metadata)};
    } else if (!quorum) {
        const std::string why = "no active controller responds: " + quorum.error().detail;
        checks = checks_without_controller(survey, metadata, why);
    } else if (Check voters = check_voters(quorum->state); voters.verdict == Verdict::broken) {
        checks = checks_without_controller(
            survey, metadata,
            fmt::format("node {} has lost its majority", quorum->state.leader_id));
        checks[1] = std::move(voters);
    } else {
        checks = {check_controller(quorum->state), std::move(voters), check_brokers(survey.cluster),
                  check_leaders(metadata), check_replicas(metadata)};
    }
    checks.push_back(check_addresses(survey, quorum ? &quorum->state : nullptr));
    co_return checks;
}

class Health final : public Command {
public:
    Task<Status> run(Session session) override {
        CO_TRY(const std::vector<Check> checks, co_await run_checks(session));
        Rows rows{.columns = {"check", "state", "why"}, .rows = {}};
        bool has_problem = false;
        bool has_unknown = false;
        for (const Check& check : checks) {
            const bool is_unknown = check.verdict == Verdict::unknown;
            has_unknown = has_unknown || is_unknown;
            has_problem = has_problem || (!is_unknown && check.verdict != Verdict::good);
            rows.rows.push_back({check.what, std::string(name_of(check.verdict)), check.why});
        }
        print(render(rows, session.format));
        if (!has_problem && !has_unknown) co_return Status{};
        co_return fail(ErrorCode::unknown_server_error,
                       has_problem ? "the cluster is not healthy"
                                   : "no problem was found, but some checks could not be made");
    }
};

class NewClusterId final : public Command {
public:
    Task<Status> run(Session session) override {
        const uint64_t high = session.client.runtime().random();
        const uint64_t low = session.client.runtime().random();
        const std::string id = to_string(make_uuid(high, low));
        const Rows rows{.columns = {"cluster_id"}, .rows = {{id}}};
        print(session.format == OutputFormat::json ? render(rows, session.format) : id + "\n");
        co_return Status{};
    }
};

Result<std::unique_ptr<Command>> read_cluster_command(Arguments& arguments) {
    const auto action = arguments.word();
    if (action == "health") return std::make_unique<Health>();
    if (action == "new-id") return std::make_unique<NewClusterId>();
    return fail(ErrorCode::invalid_argument, std::string(kClusterUsage));
}

}  // namespace

int cluster_command(Arguments arguments) {
    return run_parsed(std::move(arguments), read_cluster_command);
}

}  // namespace ottla::app
