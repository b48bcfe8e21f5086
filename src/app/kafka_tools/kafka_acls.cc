// SPDX-License-Identifier: Apache-2.0
// kafka-acls --add|--remove|--list
#include <fmt/format.h>

#include <array>
#include <iostream>
#include <map>
#include <set>

#include "app/cli/acl_changes.h"
#include "app/cli/acl_words.h"
#include "app/kafka_tools/kafka_tools.h"
#include "client/access.h"

namespace ottla::app {

namespace acls_tool {
namespace {

using security::Acl;
using security::Operation;
using security::PatternType;
using security::ResourceType;

/// Rules of one resource stand together.
using Grouped = std::map<std::string, std::vector<Acl>>;

std::unexpected<Error> bad(std::string why) {
    return fail(ErrorCode::invalid_argument, std::move(why));
}

std::string entries_of(const std::vector<Acl>& rules) {
    std::string text;
    for (const Acl& rule : rules) text += fmt::format("\t{}\n", kafka_entry(rule));
    return text;
}

Grouped grouped(const std::vector<Acl>& rules) {
    Grouped groups;
    for (const Acl& rule : rules) groups[kafka_pattern(rule)].push_back(rule);
    return groups;
}

security::AclFilter filter_of(const Acl& rule) {
    return {.resource = rule.resource, .name = rule.name, .pattern = rule.pattern};
}

/// What the command line says about whom and from where.
struct Who {
    security::Effect effect;
    std::vector<std::string> principals;
    std::vector<std::string> hosts;
};

/// For each of them: the resource with everybody who is named. Nobody named: the resource alone.
std::vector<Acl> rules_for(const Acl& resource,
                           const std::vector<Operation>& operations,
                           const std::vector<Who>& whom) {
    std::set<Acl> rules;
    for (const Who& who : whom) {
        for (const std::string& principal : who.principals) {
            for (const std::string& host : who.hosts) {
                for (const Operation operation : operations) {
                    Acl rule = resource;
                    rule.principal = principal;
                    rule.host = host;
                    rule.operation = operation;
                    rule.effect = who.effect;
                    rules.insert(std::move(rule));
                }
            }
        }
    }
    return {rules.begin(), rules.end()};
}

class Add final : public Command {
public:
    std::vector<Acl> rules;

    Task<Status> run(Session session) override {
        client::Acls acls(session.client);
        for (const auto& [pattern, wanted] : grouped(rules)) {
            auto asking = acls.list(filter_of(wanted.front()), session.deadline());
            CO_TRY(const auto known, co_await std::move(asking));
            std::vector<Acl> fresh;
            for (const Acl& rule : wanted) {
                if (std::ranges::find(known, rule) == known.end()) {
                    fresh.push_back(rule);
                } else {
                    print(fmt::format("Acl (pattern={}, entry={}) already exists.\n", pattern,
                                      kafka_entry(rule)));
                }
            }
            if (fresh.empty()) continue;
            print(fmt::format("Adding ACLs for resource `{}`: \n {}\n", pattern, entries_of(fresh)));
            CO_TRY_STATUS(co_await create_acls(session, fresh));
        }
        co_return Status{};
    }
};

class Remove final : public Command {
public:
    /// With their rules; none: all of the resource.
    std::vector<std::pair<Acl, std::vector<Acl>>> resources;
    bool asks = true;

    Task<Status> run(Session session) override {
        for (const auto& [resource, rules] : resources) {
            CO_TRY(const bool goes, asks ? is_sure(resource, rules) : Result<bool>(true));
            if (!goes) continue;
            if (rules.empty())
                CO_TRY_STATUS(co_await delete_matching_acls(session, filter_of(resource)));
            CO_TRY_STATUS(co_await delete_acls(session, rules));
        }
        co_return Status{};
    }

private:
    static Result<bool> is_sure(const Acl& resource, const std::vector<Acl>& rules) {
        const std::string pattern = kafka_pattern(resource);
        print(rules.empty()
                  ? fmt::format("Are you sure you want to delete all ACLs for resource filter `{}`? "
                                "(y/n)\n",
                                pattern)
                  : fmt::format("Are you sure you want to remove ACLs: \n {} from resource filter "
                                "`{}`? (y/n)\n",
                                entries_of(rules), pattern));
        std::string answer;
        if (!std::getline(std::cin, answer))
            return bad("no confirmation on standard input: use --force to remove without a prompt");
        return answer == "y" || answer == "Y";
    }
};

class List final : public Command {
public:
    std::vector<Acl> resources;
    std::vector<std::string> principals;

    Task<Status> run(Session session) override {
        client::Acls acls(session.client);
        std::set<Acl> found;
        std::vector<security::AclFilter> filters;
        for (const Acl& resource : resources) filters.push_back(filter_of(resource));
        if (filters.empty()) filters.emplace_back();
        for (const security::AclFilter& filter : filters) {
            CO_TRY(const auto some, co_await acls.list(filter, session.deadline()));
            found.insert(some.begin(), some.end());
        }
        if (principals.empty()) print_rules({found.begin(), found.end()});
        for (const std::string& principal : principals) {
            print(fmt::format("ACLs for principal `{}`\n", principal));
            std::vector<Acl> own;
            std::ranges::copy_if(found, std::back_inserter(own), [&principal](const Acl& rule) {
                return rule.principal == principal;
            });
            print_rules(own);
        }
        co_return Status{};
    }

private:
    static void print_rules(const std::vector<Acl>& rules) {
        for (const auto& [pattern, some] : grouped(rules)) {
            print(fmt::format("Current ACLs for resource `{}`:\n{}\n", pattern, entries_of(some)));
        }
    }
};

/// A rule for "User:bob " would apply to nobody.
Result<std::vector<std::string>> take_names(Arguments& arguments, std::string_view option) {
    TRY(auto names, arguments.options(option));
    for (std::string& name : names) name = std::string(without_blanks(name));
    return names;
}

Result<PatternType> take_pattern(Arguments& arguments) {
    TRY(const std::string word, arguments.option_or("--resource-pattern-type", "literal"));
    for (const PatternType type :
         {PatternType::any, PatternType::match, PatternType::literal, PatternType::prefixed}) {
        std::string name(security::name_of(type));
        std::string asked = word;
        for (char& c : asked) c = static_cast<char>(c >= 'a' && c <= 'z' ? c - 32 : c);
        if (name == asked) return type;
    }
    return bad(fmt::format("--resource-pattern-type {}: must be literal, prefixed, match or any", word));
}

Result<std::vector<Acl>> take_resources(Arguments& arguments, PatternType pattern, bool idempotent) {
    constexpr std::pair<std::string_view, ResourceType> kFlags[] = {
        {"--topic", ResourceType::topic},
        {"--group", ResourceType::group},
        {"--transactional-id", ResourceType::transactional_id},
        {"--delegation-token", ResourceType::delegation_token},
        {"--user-principal", ResourceType::user}};
    std::vector<Acl> resources;
    for (const auto& [flag, type] : kFlags) {
        TRY(const auto names, take_names(arguments, flag));
        for (const std::string& name : names) {
            Acl resource;
            resource.resource = type;
            resource.name = name;
            resource.pattern = pattern;
            resources.push_back(std::move(resource));
        }
    }
    // Scripts often give its name, though there is only one.
    const bool names_cluster = arguments.flag_or_option("--cluster").has_value();
    if (names_cluster && pattern == PatternType::prefixed)
        notice("warning: --cluster is ignored with --resource-pattern-type prefixed, as in Kafka");
    if ((names_cluster || idempotent) && pattern != PatternType::prefixed) {
        Acl cluster;
        cluster.resource = ResourceType::cluster;
        cluster.name = security::kCluster;
        resources.push_back(std::move(cluster));
    }
    return resources;
}

Result<Who> take_who(Arguments& arguments, security::Effect effect) {
    const std::string word = effect == security::Effect::allow ? "allow" : "deny";
    Who who{.effect = effect, .principals = {}, .hosts = {}};
    TRY(who.principals, take_names(arguments, "--" + word + "-principal"));
    TRY(who.hosts, take_names(arguments, "--" + word + "-host"));
    if (who.principals.empty() && !who.hosts.empty())
        return bad(fmt::format("--{0}-host requires --{0}-principal", word));
    if (who.hosts.empty()) who.hosts.emplace_back(security::kEverything);
    for (const std::string& principal : who.principals) {
        if (security::split_principal(principal)) continue;
        return bad(fmt::format("--{}-principal {}: must look like User:name", word, principal));
    }
    return who;
}

/// What --producer and --consumer stand for.
struct Roles {
    bool produces = false;
    bool consumes = false;
    bool idempotent = false;

    [[nodiscard]] std::vector<Operation> operations_on(ResourceType type) const {
        using enum Operation;
        std::set<Operation> operations;
        const auto add = [&operations](std::initializer_list<Operation> more) {
            operations.insert(more);
        };
        if (produces && type == ResourceType::topic) add({write, describe, create});
        if (produces && type == ResourceType::transactional_id) add({write, describe});
        if (produces && idempotent && type == ResourceType::cluster) add({idempotent_write});
        if (consumes && type == ResourceType::topic) add({read, describe});
        if (consumes && type == ResourceType::group) add({read});
        return {operations.begin(), operations.end()};
    }
    /// Half a role would look granted and not work.
    [[nodiscard]] Status check(const std::vector<Acl>& resources) const {
        const auto has = [&resources](ResourceType type) {
            return std::ranges::count(resources, type, &Acl::resource) > 0;
        };
        if (idempotent && !produces) return bad("--idempotent needs --producer");
        if (produces && !has(ResourceType::topic)) return bad("--producer needs --topic");
        if (consumes && !(has(ResourceType::topic) && has(ResourceType::group))) {
            return bad("--consumer needs --topic and --group");
        }
        return {};
    }
};

Result<std::vector<std::pair<Acl, std::vector<Acl>>>> take_rules(Arguments& arguments,
                                                                 PatternType pattern) {
    const Roles roles{.produces = arguments.flag("--producer"),
                      .consumes = arguments.flag("--consumer"),
                      .idempotent = arguments.flag("--idempotent")};
    TRY(const auto words, arguments.options("--operation"));
    std::vector<Operation> operations;
    for (const std::string& word : words) {
        TRY(const auto some, parse_operations(word));
        operations.insert(operations.end(), some.begin(), some.end());
    }
    if (operations.empty()) operations.push_back(Operation::all);
    std::vector<Who> whom;
    for (const security::Effect effect : {security::Effect::allow, security::Effect::deny}) {
        TRY(Who who, take_who(arguments, effect));
        whom.push_back(std::move(who));
    }
    TRY(const auto resources, take_resources(arguments, pattern, roles.idempotent));
    if (resources.empty()) {
        return bad("at least one resource must be given: --topic, --group, --cluster, "
                   "--transactional-id, --delegation-token or --user-principal");
    }
    TRY_STATUS(roles.check(resources));
    const bool by_role = roles.produces || roles.consumes;
    // Without a principal, --remove takes all ACLs of the resource.
    if ((by_role || !words.empty()) && whom.front().principals.empty() &&
        whom.back().principals.empty()) {
        return bad(
            "--allow-principal or --deny-principal must be given with --operation, --producer or "
            "--consumer");
    }
    if (by_role && !(words.empty() && whom.back().principals.empty())) {
        return bad(
            "--producer and --consumer cannot be combined with --operation or "
            "--deny-principal");
    }
    std::vector<std::pair<Acl, std::vector<Acl>>> rules;
    for (const Acl& resource : resources) {
        const auto what = by_role ? roles.operations_on(resource.resource) : operations;
        if (what.empty()) {
            notice(fmt::format("warning: this role has no ACLs for {}", kafka_pattern(resource)));
            continue;
        }
        for (const Operation operation : what) {
            const int32_t possible = security::operations_on(resource.resource);
            if (operation == Operation::all || (possible & security::bits_of({operation})) != 0) continue;
            return bad(fmt::format("operation {} is not valid for {}", security::name_of(operation),
                                   kafka_pattern(resource)));
        }
        rules.emplace_back(resource, rules_for(resource, what, whom));
    }
    return rules;
}

Result<std::unique_ptr<Command>> read_command(Arguments& arguments) {
    constexpr std::array<std::string_view, 3> kActions = {"--add", "--remove", "--list"};
    TRY(const std::string_view action, take_action(arguments, kActions));
    TRY(const PatternType pattern, take_pattern(arguments));
    if (action == "--list") {
        auto list = std::make_unique<List>();
        TRY(list->resources, take_resources(arguments, pattern, false));
        TRY(list->principals, take_names(arguments, "--principal"));
        return list;
    }
    const bool is_sure = arguments.flag("--force");
    TRY(auto rules, take_rules(arguments, pattern));
    if (action == "--remove") {
        auto remove = std::make_unique<Remove>();
        remove->resources = std::move(rules);
        remove->asks = !is_sure;
        return remove;
    }
    if (pattern != PatternType::literal && pattern != PatternType::prefixed) {
        return bad("--resource-pattern-type must be literal or prefixed when adding ACLs");
    }
    auto add = std::make_unique<Add>();
    std::set<std::string> warnings;
    for (const auto& [resource, some] : rules) {
        if (some.empty()) return bad("--allow-principal or --deny-principal must be given");
        TRY_STATUS(check_resource_name(resource));
        for (const Acl& rule : some) {
            // Kafka takes these, and its plugins can give them a meaning.
            for (const Status& check : {check_can_match(rule), check_single_names(rule)}) {
                if (!check) warnings.insert(check.error().detail);
            }
            add->rules.push_back(rule);
        }
    }
    for (const std::string& warning : warnings) notice("warning: " + warning);
    return add;
}

}  // namespace
}  // namespace acls_tool

int kafka_acls(Arguments arguments) {
    return run_kafka_tool_at_any_node(std::move(arguments), acls_tool::read_command);
}

}  // namespace ottla::app
