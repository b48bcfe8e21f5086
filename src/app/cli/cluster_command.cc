// SPDX-License-Identifier: Apache-2.0
// ottla cluster health | new-id
#include "app/cli/cli.h"
#include "app/cli/cluster_checks.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "base/uuid.h"
#include "client/administration.h"

namespace ottla::app {

namespace {

class Health final : public Command {
public:
    Task<Status> run(Session session) override {
        client::Administration administration(session.client);
        CO_TRY(const auto cluster, co_await administration.cluster(session.deadline()));
        CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
        auto asking = administration.quorum(session.deadline());
        const auto quorum = co_await std::move(asking);
        std::vector<Check> checks;
        if (quorum) {
            checks = {check_controller(quorum->state), check_voters(quorum->state)};
        } else {
            checks = {{"controller", Verdict::broken, quorum.error().detail}};
        }
        checks.push_back(check_brokers(cluster));
        checks.push_back(check_leaders(metadata));
        checks.push_back(check_replicas(metadata));
        Rows rows{.columns = {"check", "state", "why"}, .rows = {}};
        bool is_good = true;
        for (const Check& check : checks) {
            is_good = is_good && check.verdict == Verdict::good;
            rows.rows.push_back({check.what, std::string(name_of(check.verdict)), check.why});
        }
        print(render(rows, session.format));
        if (is_good) co_return Status{};
        co_return fail(ErrorCode::unknown_server_error, "the cluster is not healthy");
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
