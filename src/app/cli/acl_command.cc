// SPDX-License-Identifier: Apache-2.0
// ottla acl list|allow|deny|remove|check
#include <fmt/format.h>

#include "app/cli/acl_changes.h"
#include "app/cli/acl_words.h"
#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "client/access.h"
#include "client/configs.h"

namespace ottla::app {

namespace acl_verbs {
namespace {

using security::Acl;

Rows rows_of(const std::vector<Acl>& rules) {
    Rows rows{.columns = {"principal", "effect", "operation", "resource", "host"}, .rows = {}};
    for (const Acl& rule : rules) {
        rows.rows.push_back({rule.principal, std::string(security::name_of(rule.effect)),
                             std::string(security::name_of(rule.operation)), resource_text(rule),
                             rule.host});
    }
    std::ranges::sort(rows.rows);
    return rows;
}

class List final : public Command {
public:
    security::AclFilter filter;
    std::vector<security::Operation> operations{security::Operation::any};
    bool removes = false;

    Task<Status> run(Session session) override {
        client::Acls acls(session.client);
        std::vector<Acl> rules;
        for (const security::Operation operation : operations) {
            filter.operation = operation;
            auto request = removes ? delete_matching_acls(session, filter)
                                   : acls.list(filter, session.deadline());
            CO_TRY(const auto found, co_await std::move(request));
            rules.insert(rules.end(), found.begin(), found.end());
        }
        if (removes && rules.empty()) notice("no ACL matches, so nothing was removed");
        print(render(rows_of(rules), session.format));
        co_return Status{};
    }
};

class Add final : public Command {
public:
    std::vector<Acl> rules;

    Task<Status> run(Session session) override { co_return co_await create_acls(session, rules); }
};

/// Decides here as a broker would, with its rules and its settings, and says why.
class Check final : public Command {
public:
    Acl question;
    bool fails_if_denied = false;

    Task<Status> run(Session session) override {
        client::Acls acls(session.client);
        CO_TRY(const auto rules, co_await acls.list({}, session.deadline()));
        CO_TRY(security::Authorizer::Policy policy, co_await policy_of(session));
        security::Authorizer authorizer(std::move(policy));
        for (const Acl& rule : rules) authorizer.add(rule);
        const security::Verdict verdict =
            authorizer.explain({question.principal, question.host}, question.operation,
                               question.resource, question.name);
        print(fmt::format("{}\n", explain(verdict)));
        if (fails_if_denied && !verdict.allowed)
            co_return fail(ErrorCode::policy_violation, "the operation is denied");
        co_return Status{};
    }

private:
    static Task<Result<security::Authorizer::Policy>> policy_of(Session session) {
        security::Authorizer::Policy policy;
        CO_TRY(const auto brokers, co_await session.client.brokers(session.deadline()));
        if (brokers.empty()) co_return policy;
        auto asking =
            client::describe_configs(session.client, client::ConfigOf::broker,
                                     std::to_string(brokers.front().value()), session.deadline());
        CO_TRY(const auto settings, co_await std::move(asking));
        for (const auto& setting : settings) {
            const std::string value = setting.value.value_or("");
            if (setting.name == "allow.everyone.if.no.acl.found") {
                policy.allow_without_rules = value == "true";
            }
            if (setting.name == "super.users") policy.super_users = security::super_users(value);
        }
        co_return policy;
    }
};

Result<std::unique_ptr<Command>> read_check(Arguments& arguments) {
    auto check = std::make_unique<Check>();
    check->fails_if_denied = arguments.flag("--exit-code");
    const auto user = arguments.word();
    const auto operation = arguments.word();
    const auto resource = arguments.word();
    if (!resource) return fail(ErrorCode::invalid_argument, std::string(kAclUsage));
    TRY(check->question, parse_resource(*resource));
    TRY(const auto operations, parse_operations(*operation));
    if (operations.size() > 1 || check->question.pattern != security::PatternType::literal)
        return usage_error(
            "acl check takes one operation and one resource, not a list or a prefix");
    check->question.principal = principal_named(*user);
    check->question.operation = operations.front();
    TRY(check->question.host, arguments.option_or("--host", "127.0.0.1"));
    TRY_STATUS(check_can_match(check->question));
    return check;
}

Result<std::unique_ptr<Command>> read_add(Arguments& arguments, security::Effect effect) {
    auto add = std::make_unique<Add>();
    const auto user = arguments.word();
    const auto words = arguments.word();
    std::vector<std::string> resources;
    while (auto word = arguments.word()) resources.push_back(*std::move(word));
    if (resources.empty()) return fail(ErrorCode::invalid_argument, std::string(kAclUsage));
    TRY(const auto operations, parse_operations(*words));
    Acl shared;
    shared.principal = principal_named(*user);
    shared.effect = effect;
    TRY(shared.host, arguments.option_or("--host", security::kEverything));
    for (const std::string& resource : resources) {
        TRY(const auto rules, make_acls(shared, operations, resource));
        add->rules.insert(add->rules.end(), rules.begin(), rules.end());
    }
    return add;
}

Result<std::unique_ptr<Command>> read_list(Arguments& arguments, bool removes) {
    auto list = std::make_unique<List>();
    list->removes = removes;
    TRY(const auto user, arguments.option("--user"));
    TRY(const auto operation, arguments.option("--operation"));
    if (user) list->filter.principal = principal_named(*user);
    if (operation) {
        TRY(list->operations, parse_operations(*operation));
    }
    if (const auto resource = arguments.word()) {
        TRY(const Acl rule, parse_resource(*resource));
        list->filter.resource = rule.resource;
        list->filter.name = rule.name;
        // What is shown is all that covers it; removed is exactly that.
        list->filter.pattern = removes ? rule.pattern : security::PatternType::match;
    }
    const bool is_everything = !user && !operation && !list->filter.name;
    if (removes && is_everything && !arguments.flag("--all")) {
        return fail(ErrorCode::invalid_argument,
                    "specify the ACLs to remove: a resource, --user, --operation or --all");
    }
    return list;
}

Result<std::unique_ptr<Command>> read_acl_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "list") return read_list(arguments, false);
    if (verb == "remove") return read_list(arguments, true);
    if (verb == "allow") return read_add(arguments, security::Effect::allow);
    if (verb == "deny") return read_add(arguments, security::Effect::deny);
    if (verb == "check") return read_check(arguments);
    return fail(ErrorCode::invalid_argument, std::string(kAclUsage));
}

}  // namespace
}  // namespace acl_verbs

int acl_command(Arguments arguments) {
    return run_parsed(std::move(arguments), acl_verbs::read_acl_command);
}

}  // namespace ottla::app
