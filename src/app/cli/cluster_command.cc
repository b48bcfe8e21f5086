// SPDX-License-Identifier: Apache-2.0
// ottla cluster health | new-id
#include <fmt/format.h>

#include "app/cli/balancer_commands.h"
#include "app/cli/cli.h"
#include "app/cli/take_survey.h"
#include "app/cli/usage.h"
#include "base/uuid.h"
#include "health/cluster.h"

namespace ottla::app {

namespace {

class Health final : public Command {
public:
    Task<Status> run(Session session) override {
        using health::Verdict;
        CO_TRY(const health::ClusterState state, co_await survey_cluster(session));
        const health::Assessment assessment = health::assess(state);
        Rows rows{.columns = {"check", "state", "why"}, .rows = {}};
        for (const health::Check& check : assessment.checks)
            rows.rows.push_back({check.what, std::string(verdict_name(check.verdict)), check.why});
        print(render(rows, session.format));
        for (const health::Check& check : assessment.checks) {
            if (!check.title.empty()) notice(fmt::format("{}: {}", check.what, check.advice));
        }
        for (const health::Condition& condition : assessment.conditions) {
            const bool is_warning = health::severity_of(condition) == Verdict::good;
            notice(fmt::format("{}{}; {}", is_warning ? "warning: " : "", condition.text,
                               condition.advice));
        }
        if (assessment.verdict() == Verdict::good) co_return Status{};
        co_return fail(ErrorCode::unknown_server_error,
                       assessment.verdict() != Verdict::unknown
                           ? "the cluster is not healthy"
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
    if (action == "balancer") return read_balancer(arguments);
    if (action == "new-id") return std::make_unique<NewClusterId>();
    return fail(ErrorCode::invalid_argument, std::string(kClusterUsage));
}

}  // namespace

int cluster_command(Arguments arguments) {
    return run_parsed(std::move(arguments), read_cluster_command);
}

}  // namespace ottla::app
