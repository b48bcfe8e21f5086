// SPDX-License-Identifier: Apache-2.0
// ottla acl list|allow|deny|remove|check
#include <fmt/format.h>

#include <bit>
#include <ranges>
#include <set>

#include "app/cli/acl_changes.h"
#include "app/cli/acl_words.h"
#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "base/java_text.h"
#include "client/access.h"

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

struct Selection {
    security::AclFilter filter;
    std::vector<security::Operation> operations{security::Operation::any};

    [[nodiscard]] bool matches(const Acl& acl) const {
        return filter.matches(acl) && std::ranges::any_of(operations, [&acl](auto operation) {
                   return operation == security::Operation::any || operation == acl.operation;
               });
    }
};

/// The ALLOW ACLs among `remaining` that grant some of the selected access without being selected: through ALL, an
/// implied operation, a prefix or a wildcard.
std::set<Acl> other_grants(const Selection& selection, const std::vector<Acl>& remaining) {
    using security::Operation;
    const security::AclFilter& filter = selection.filter;
    security::Authorizer authorizer(security::Authorizer::Policy{});
    for (const Acl& acl : remaining) authorizer.add(acl);
    int32_t selected = 0;
    for (const Operation one : selection.operations)
        selected |= one == Operation::any || one == Operation::all ? ~0 : security::bits_of({one});
    std::set<Acl> grants;
    for (const Acl& acl : remaining) {
        if (acl.effect != security::Effect::allow) continue;
        if (filter.name && filter.resource != acl.resource) continue;
        const std::string principal = filter.principal.value_or(acl.principal);
        const std::string host = filter.host.value_or(acl.host);
        const std::string name = filter.name.value_or(acl.name);
        auto asked = static_cast<uint32_t>(selected & security::operations_on(acl.resource));
        for (; asked != 0; asked &= asked - 1) {
            const auto operation = static_cast<Operation>(std::countr_zero(asked));
            if (!authorizer.allows({principal, host}, operation, acl.resource, name)) continue;
            const auto rule =
                authorizer.explain({principal, host}, operation, acl.resource, name).rule;
            if (rule && !selection.matches(*rule)) grants.insert(*rule);
        }
    }
    return grants;
}

/// This is no error: scripts replace an ACL by a wider one, and repeat removals.
void warn_of_other_grants(const Selection& selection, const std::vector<Acl>& remaining) {
    constexpr size_t kMaxNamed = 10;
    if (selection.filter.effect == security::Effect::deny) return;
    const std::set<Acl> grants = other_grants(selection, remaining);
    if (grants.empty()) return;
    for (const Acl& acl : grants | std::views::take(kMaxNamed))
        notice(fmt::format("warning: access stays through {}", to_string(acl)));
    notice(
        fmt::format("warning: {} other ACL(s) still grant this access; to revoke it, replace them "
                    "by narrower ones, or add a DENY with `ottla acl deny`",
                    grants.size()));
}

class List final : public Command {
public:
    Selection selection;

    Task<Status> run(Session session) override {
        client::Acls acls(session.client);
        CO_TRY(auto rules, co_await acls.list(selection.filter, session.deadline()));
        std::erase_if(rules, [this](const Acl& acl) { return !selection.matches(acl); });
        print(render(rows_of(rules), session.format));
        co_return Status{};
    }
};

class Remove final : public Command {
public:
    Selection selection;
    bool is_dry_run = false;
    bool may_widen = false;

    Task<Status> run(Session session) override {
        if (!is_dry_run) CO_TRY_STATUS(co_await check_may_change_acls(session));
        client::Acls acls(session.client);
        CO_TRY(const auto all, co_await acls.list({}, session.deadline()));
        std::vector<Acl> unwanted;
        std::vector<Acl> staying;
        for (const Acl& acl : all) (selection.matches(acl) ? unwanted : staying).push_back(acl);
        if (unwanted.empty()) notice("no ACL matches, so nothing was removed");
        const security::AclRemoval plan =
            co_await plan_acl_removal(session, std::move(unwanted), staying, may_widen);
        if (!is_dry_run) CO_TRY_STATUS(co_await delete_acls(session, plan.removed));
        print(render(rows_of(plan.removed), session.format));
        if (is_dry_run) notice("dry run, nothing was changed");
        staying.insert(staying.end(), plan.kept_denials.begin(), plan.kept_denials.end());
        warn_of_other_grants(selection, staying);
        co_return report_kept_acls(plan);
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
        CO_TRY(const auto brokers, co_await session.client.brokers(session.deadline()));
        AccessSettings settings;
        if (!brokers.empty()) {
            CO_TRY(settings, co_await read_access_settings(session, brokers.front()));
        }
        security::Authorizer authorizer({security::super_users(settings.super_users.value_or("")),
                                         settings.allows_without_acls.value_or(true)});
        for (const Acl& rule : rules) authorizer.add(rule);
        const security::Verdict verdict =
            authorizer.explain({question.principal, question.host}, question.operation,
                               question.resource, question.name);
        CO_TRY_STATUS(check_is_certain(verdict, settings));
        print(fmt::format("{}\n", explain(verdict)));
        if (fails_if_denied && !verdict.allowed)
            co_return fail(ErrorCode::policy_violation, "the operation is denied");
        co_return Status{};
    }

private:
    /// Fails if the verdict depends on a setting that the broker hides.
    static Status check_is_certain(const security::Verdict& verdict,
                                   const AccessSettings& settings) {
        if (!verdict.allowed && !settings.super_users) {
            return fail(ErrorCode::policy_violation,
                        "cannot read super.users, which the broker hides as sensitive: the ACLs do "
                        "not allow this, so it works only if the user is a super user");
        }
        if (verdict.ground == security::Verdict::Ground::nothing_ruled &&
            !settings.allows_without_acls) {
            return fail(
                ErrorCode::policy_violation,
                "cannot read allow.everyone.if.no.acl.found, which the broker hides as "
                "sensitive: no ACL covers this resource, so that setting and super.users decide");
        }
        return {};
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

/// A list shows all that covers a resource, and a removal takes exactly its pattern.
Result<Selection> read_selection(Arguments& arguments, bool is_exact) {
    Selection selection;
    security::AclFilter& filter = selection.filter;
    TRY(const auto user, arguments.option("--user"));
    TRY(const auto operation, arguments.option("--operation"));
    TRY(const auto effect, arguments.option("--effect"));
    TRY(filter.host, arguments.option("--host"));
    if (user) filter.principal = principal_named(*user);
    if (operation) {
        TRY(selection.operations, parse_operations(*operation));
    }
    if (effect) {
        const std::string word = ascii_lower(*effect);
        if (word != "allow" && word != "deny") return usage_error("--effect must be allow or deny");
        filter.effect = word == "allow" ? security::Effect::allow : security::Effect::deny;
    }
    if (const auto resource = arguments.word()) {
        TRY(const Acl rule, parse_resource(*resource));
        filter.resource = rule.resource;
        filter.name = rule.name;
        filter.pattern = is_exact ? rule.pattern : security::PatternType::match;
    }
    const bool is_everything = !user && !operation && !effect && !filter.host && !filter.name;
    if (is_exact && is_everything && !arguments.flag("--all")) {
        return usage_error(
            "specify the ACLs to remove: a resource, --user, --operation, --effect, --host or "
            "--all");
    }
    return selection;
}

Result<std::unique_ptr<Command>> read_list(Arguments& arguments) {
    auto list = std::make_unique<List>();
    TRY(list->selection, read_selection(arguments, false));
    return list;
}

Result<std::unique_ptr<Command>> read_remove(Arguments& arguments) {
    auto remove = std::make_unique<Remove>();
    remove->is_dry_run = arguments.flag("--dry-run");
    remove->may_widen = arguments.flag(kWidenAccessOption);
    TRY(remove->selection, read_selection(arguments, true));
    return remove;
}

Result<std::unique_ptr<Command>> read_acl_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "list") return read_list(arguments);
    if (verb == "remove") return read_remove(arguments);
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
