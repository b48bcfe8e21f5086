// SPDX-License-Identifier: Apache-2.0
// ottla token create|list|renew|expire: delegation tokens. They are named by id, so that no secret is on a command line.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/cli/acl_words.h"
#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "app/inspect/report.h"
#include "base/json_writer.h"
#include "client/tokens.h"

namespace ottla::app {

namespace token_verbs {
namespace {

using client::DelegationToken;

void show(std::span<const DelegationToken> tokens, bool with_hmac, OutputFormat format) {
    Rows rows{.columns = {"id", "owner", "requester", "renewers", "expires", "max_expires"}};
    if (with_hmac) rows.columns.emplace_back("hmac");
    for (const DelegationToken& token : tokens) {
        const Shown renewers{
            token.renewers.empty() ? "-" : fmt::format("{}", fmt::join(token.renewers, ",")),
            JsonWriter().list(token.renewers).take()};
        rows.rows.push_back({token.id, token.owner, token.requester, renewers,
                             time_cell(token.expires.value()),
                             time_cell(token.max_expires.value())});
        if (with_hmac) rows.rows.back().emplace_back(token.hmac);
    }
    print(render(rows, format));
}

class Create final : public Command {
public:
    client::NewToken wanted;

    Task<Status> run(Session session) override {
        client::DelegationTokens tokens(session.client);
        CO_TRY(const DelegationToken made, co_await tokens.create(wanted, session.deadline()));
        show({&made, 1}, true, session.format);
        co_return Status{};
    }
};

class List final : public Command {
public:
    std::vector<std::string> owners;
    bool with_hmac = false;

    Task<Status> run(Session session) override {
        client::DelegationTokens tokens(session.client);
        CO_TRY(const auto listed, co_await tokens.list(owners, session.deadline()));
        show(listed, with_hmac, session.format);
        co_return Status{};
    }
};

class MoveExpiry final : public Command {
public:
    std::string id;
    bool renews = false;
    int64_t period_ms = -1;

    Task<Status> run(Session session) override {
        client::DelegationTokens tokens(session.client);
        auto listing = tokens.list({}, session.deadline());
        CO_TRY(auto listed, co_await std::move(listing));
        const auto token = std::ranges::find(listed, id, &DelegationToken::id);
        if (token == listed.end()) {
            co_return fail(ErrorCode::delegation_token_not_found,
                           fmt::format("delegation token {} does not exist, or you are not "
                                       "authorized to describe it",
                                       id));
        }
        auto moving = renews ? tokens.renew(token->hmac, period_ms, session.deadline())
                             : tokens.expire(token->hmac, period_ms, session.deadline());
        CO_TRY(token->expires, co_await std::move(moving));
        show({token, 1}, false, session.format);
        co_return Status{};
    }
};

Result<std::vector<std::string>> principals(Arguments& arguments, std::string_view option) {
    TRY(auto users, arguments.options(option));
    for (std::string& user : users) {
        if (!user.contains(':')) user.insert(0, "User:");
    }
    return users;
}

Result<std::unique_ptr<Command>> read_token_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "create") {
        auto create = std::make_unique<Create>();
        TRY(const auto owner, arguments.option("--owner"));
        if (owner) create->wanted.owner = principal_named(*owner);
        TRY(create->wanted.renewers, principals(arguments, "--renewer"));
        TRY(const auto lifetime, arguments.number("--max-lifetime-ms", 1, INT64_MAX));
        create->wanted.max_lifetime_ms = lifetime.value_or(-1);
        return create;
    }
    if (verb == "list") {
        auto list = std::make_unique<List>();
        TRY(list->owners, principals(arguments, "--owner"));
        list->with_hmac = arguments.flag("--show-hmac");
        return list;
    }
    const auto id = arguments.word();
    if ((verb != "renew" && verb != "expire") || !id)
        return fail(ErrorCode::invalid_argument, std::string(kTokenUsage));
    auto change = std::make_unique<MoveExpiry>();
    change->id = *id;
    change->renews = verb == "renew";
    TRY(const auto period, arguments.number("--period-ms", 1, INT64_MAX));
    change->period_ms = period.value_or(-1);
    return change;
}

}  // namespace
}  // namespace token_verbs

int token_command(Arguments arguments) {
    return run_parsed(std::move(arguments), token_verbs::read_token_command);
}

}  // namespace ottla::app
