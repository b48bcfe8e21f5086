// SPDX-License-Identifier: Apache-2.0
// kafka-delegation-tokens --create|--renew|--expire|--describe
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <ctime>

#include "app/kafka_tools/kafka_tools.h"
#include "client/tokens.h"

namespace ottla::app {

namespace delegation_tokens_tool {
namespace {

using client::DelegationToken;

/// In the local time zone, as Java prints it.
std::string date_text(WallTime when) {
    const std::time_t seconds = when.value() / 1000;
    std::tm local{};
    localtime_r(&seconds, &local);
    std::array<char, 32> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M", &local)};
}

std::string list_text(const std::vector<std::string>& items) {
    return fmt::format("[{}]", fmt::join(items, ", "));
}

void show(std::span<const DelegationToken> tokens) {
    const auto row = [](const auto&... cells) {
        print(
            fmt::format("\n{:15} {:30} {:15} {:15} {:25} {:15} {:15} {:15}\n", escaped(cells)...));
    };
    row("TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE");
    for (const DelegationToken& token : tokens) {
        row(token.id, token.hmac, token.owner, token.requester, list_text(token.renewers),
            date_text(token.issued), date_text(token.expires), date_text(token.max_expires));
    }
}

class Create final : public Command {
public:
    client::NewToken wanted;

    Task<Status> run(Session session) override {
        print(fmt::format(
            "Calling create token operation with renewers :{} , max-life-time-period :{}\n",
            list_text(wanted.renewers), wanted.max_lifetime_ms));
        client::DelegationTokens tokens(session.client);
        CO_TRY(const DelegationToken made, co_await tokens.create(wanted, session.deadline()));
        print(fmt::format("Created delegation token with tokenId : {}\n", made.id));
        show({&made, 1});
        co_return Status{};
    }
};

class Describe final : public Command {
public:
    std::vector<std::string> owners;

    Task<Status> run(Session session) override {
        print(fmt::format("Calling describe token operation for {}\n",
                          owners.empty() ? "current user." : "owners: " + list_text(owners)));
        client::DelegationTokens tokens(session.client);
        CO_TRY(const auto listed, co_await tokens.list(owners, session.deadline()));
        print(fmt::format("Total number of tokens : {}", listed.size()));
        show(listed);
        co_return Status{};
    }
};

class MoveExpiry final : public Command {
public:
    std::string hmac;
    bool renews = false;
    int64_t period_ms = -1;

    Task<Status> run(Session session) override {
        const std::string_view verb = renews ? "renew" : "expire";
        print(fmt::format("Calling {0} token operation with hmac :{1} , {0}-time-period :{2}\n",
                          verb, hmac, period_ms));
        client::DelegationTokens tokens(session.client);
        auto moving = renews ? tokens.renew(hmac, period_ms, session.deadline())
                             : tokens.expire(hmac, period_ms, session.deadline());
        CO_TRY(const WallTime expires, co_await std::move(moving));
        print(
            fmt::format("Completed {} operation. New expiry date : {}", verb, date_text(expires)));
        co_return Status{};
    }
};

Result<int64_t> required_period(Arguments& arguments, std::string_view option) {
    TRY(const auto period, arguments.number(option, -1, INT64_MAX));
    if (period) return *period;
    return fail(ErrorCode::invalid_argument,
                fmt::format("{} MS must be given; it may be -1", option));
}

Result<std::unique_ptr<Command>> read_command(Arguments& arguments) {
    constexpr std::array<std::string_view, 4> kActions = {"--create", "--renew", "--expire",
                                                          "--describe"};
    TRY(const std::string_view action, take_action(arguments, kActions));
    if (action == "--describe") {
        auto describe = std::make_unique<Describe>();
        TRY(describe->owners, arguments.options("--owner-principal"));
        return describe;
    }
    if (action == "--create") {
        auto create = std::make_unique<Create>();
        TRY(create->wanted.owner, arguments.option("--owner-principal"));
        TRY(create->wanted.renewers, arguments.options("--renewer-principal"));
        TRY(create->wanted.max_lifetime_ms, required_period(arguments, "--max-life-time-period"));
        return create;
    }
    auto change = std::make_unique<MoveExpiry>();
    change->renews = action == "--renew";
    TRY(change->hmac, arguments.option_or("--hmac", ""));
    if (change->hmac.empty()) return fail(ErrorCode::invalid_argument, "--hmac HMAC must be given");
    TRY(change->period_ms, required_period(arguments, change->renews ? "--renew-time-period"
                                                                     : "--expiry-time-period"));
    return change;
}

}  // namespace
}  // namespace delegation_tokens_tool

int kafka_delegation_tokens(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), delegation_tokens_tool::read_command);
}

}  // namespace ottla::app
