// SPDX-License-Identifier: Apache-2.0
// ottla quota list|set|remove
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "app/cli/quota_words.h"
#include "app/cli/usage.h"
#include "client/quotas.h"

namespace ottla::app {

namespace quota_verbs {
namespace {

using client::QuotaEntity;

/// --user U, --client-id C and --ip A; "default" with the flag's own word: --default-user and so on.
Result<QuotaEntity> take_entity(Arguments& arguments) {
    QuotaEntity entity;
    for (const std::string type : {"user", "client-id", "ip"}) {
        TRY(const auto name, arguments.option("--" + type));
        if (name) entity[type] = name;
        if (!arguments.flag("--default-" + type)) continue;
        if (name) {
            return fail(ErrorCode::invalid_argument,
                        fmt::format("--{0} and --default-{0} cannot be used together", type));
        }
        entity[type] = std::nullopt;
    }
    if (entity.contains("ip") && entity.size() > 1) {
        return fail(ErrorCode::invalid_argument,
                    "--ip cannot be combined with a user or a client id");
    }
    return entity;
}

Cell cell_of(const QuotaEntity& entity, const std::string& type) {
    const auto found = entity.find(type);
    if (found == entity.end()) return std::monostate{};
    return found->second.value_or("(default)");
}

class List final : public Command {
public:
    std::optional<QuotaEntity> entity;

    Task<Status> run(Session session) override {
        client::Quotas quotas(session.client);
        CO_TRY(const auto listed, co_await quotas.list(entity, session.deadline()));
        Rows rows{.columns = {"user", "client_id", "ip", "quota", "value"}, .rows = {}};
        for (const client::QuotaOf& one : listed) {
            for (const auto& [key, value] : one.values) {
                const std::string number = fmt::format("{}", value);
                rows.rows.push_back({cell_of(one.entity, "user"), cell_of(one.entity, "client-id"),
                                     cell_of(one.entity, "ip"), key, Shown{number, number}});
            }
        }
        print(render(rows, session.format));
        co_return Status{};
    }
};

class Change final : public Command {
public:
    QuotaEntity entity;
    std::map<std::string, std::optional<double>> changes;

    Task<Status> run(Session session) override {
        client::Quotas quotas(session.client);
        co_return co_await quotas.change(entity, changes, session.deadline());
    }
};


Result<std::unique_ptr<Command>> read_quota_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    std::vector<std::string> words;
    while (auto word = arguments.word()) words.push_back(*std::move(word));
    TRY(const QuotaEntity entity, take_entity(arguments));
    if (verb == "list" && words.empty()) {
        auto list = std::make_unique<List>();
        if (!entity.empty()) list->entity = entity;
        return list;
    }
    if ((verb != "set" && verb != "remove") || words.empty()) {
        return fail(ErrorCode::invalid_argument, std::string(kQuotaUsage));
    }
    if (entity.empty()) {
        return fail(ErrorCode::invalid_argument,
                    "specify the quota entity: --user, --client-id or --ip");
    }
    auto change = std::make_unique<Change>();
    change->entity = entity;
    for (const std::string& word : words) {
        if (verb == "remove") {
            TRY_STATUS(add_quota_change(change->changes, word, std::nullopt));
            continue;
        }
        const size_t equals = word.find('=');
        if (equals == std::string::npos) return usage_error(word + ": must be QUOTA=NUMBER");
        TRY_STATUS(
            add_quota_change(change->changes, word.substr(0, equals), word.substr(equals + 1)));
    }
    return change;
}

}  // namespace
}  // namespace quota_verbs

int quota_command(Arguments arguments) {
    return run_parsed(std::move(arguments), quota_verbs::read_quota_command);
}

}  // namespace ottla::app
