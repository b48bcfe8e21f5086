// SPDX-License-Identifier: Apache-2.0
#include "security/authorizer.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::security {

namespace {

/// The subject under which every rule is filed once more when it matters whether a resource has any.
constexpr std::string_view kAnybody;

constexpr int32_t bit_of(Operation operation) { return 1 << static_cast<int>(operation); }
/// Every operation that there is, and those of versions to come.
constexpr int32_t kEveryOperation = ~bits_of({Operation::unknown, Operation::any, Operation::all});

size_t common_length(std::string_view a, std::string_view b) {
    const auto [end, other] = std::ranges::mismatch(a, b);
    return static_cast<size_t>(end - a.begin());
}

}  // namespace

std::set<std::string, std::less<>> super_users(std::string_view text) {
    constexpr std::string_view kBlanks = " \t\r\n";
    std::set<std::string, std::less<>> users;
    while (!text.empty()) {
        const size_t end = std::min(text.find(';'), text.size());
        std::string_view one = text.substr(0, end);
        text.remove_prefix(std::min(end + 1, text.size()));
        one.remove_prefix(std::min(one.find_first_not_of(kBlanks), one.size()));
        one = one.substr(0, one.find_last_not_of(kBlanks) + 1);
        if (!one.empty()) users.emplace(one);
    }
    return users;
}

Authorizer::Masks Authorizer::masks_of(Operation operation, Effect effect) {
    const int32_t own = operation == Operation::all ? kEveryOperation : bit_of(operation);
    if (effect == Effect::deny) return {0, own};
    switch (operation) {
        case Operation::read:
        case Operation::write:
        case Operation::remove:
        case Operation::alter: return {own | bit_of(Operation::describe), 0};
        case Operation::alter_configs: return {own | bit_of(Operation::describe_configs), 0};
        default: return {own, 0};
    }
}

void Authorizer::sum_up(Entry& entry) {
    entry.everywhere = {};
    entry.by_host = false;
    for (const Rule& rule : entry.rules) {
        if (!rule.host.covers_all()) {
            entry.by_host = true;
            continue;
        }
        const Masks more = masks_of(rule.operation, rule.effect);
        entry.everywhere.allowed |= more.allowed;
        entry.everywhere.denied |= more.denied;
    }
}

void Authorizer::add_masks(const Entry& entry, std::string_view host, Masks& masks) {
    masks.allowed |= entry.everywhere.allowed;
    masks.denied |= entry.everywhere.denied;
    if (!entry.by_host) return;
    for (const Rule& rule : entry.rules) {
        if (rule.host.covers_all() || !rule.host.covers(host)) continue;
        const Masks more = masks_of(rule.operation, rule.effect);
        masks.allowed |= more.allowed;
        masks.denied |= more.denied;
    }
}

void Authorizer::insert(Entries& entries, const Acl& acl, Ranges ranges) {
    Entry& entry = acl.pattern == PatternType::prefixed ? entries.prefixed[acl.name]
                                                        : entries.literal[acl.name];
    entry.rules.push_back({HostPattern(acl.host, ranges), acl.operation, acl.effect});
    sum_up(entry);
}

void Authorizer::erase(Entries& entries, const Acl& acl) {
    const auto erase_from = [&acl](auto& group) {
        const auto found = group.find(acl.name);
        CHECK(found != group.end(), "only what was added is removed");
        Entry& entry = found->second;
        const auto same = std::ranges::find_if(entry.rules, [&acl](const Rule& rule) {
            return rule.host.text() == acl.host && rule.operation == acl.operation &&
                   rule.effect == acl.effect;
        });
        CHECK(same != entry.rules.end(), "only what was added is removed");
        entry.rules.erase(same);
        sum_up(entry);
        if (entry.rules.empty()) group.erase(found);
    };
    if (acl.pattern == PatternType::prefixed) {
        erase_from(entries.prefixed);
    } else {
        erase_from(entries.literal);
    }
}

void Authorizer::add(const Acl& acl) {
    decisions_.clear();
    const auto type = static_cast<size_t>(acl.resource);
    if (type >= std::tuple_size_v<Subject>) return;  // Of a version to come: nobody asks for it.
    insert(subjects_[acl.principal][type], acl, policy_.ranges);
    if (policy_.allow_without_rules) {
        insert(subjects_[std::string(kAnybody)][type], acl, policy_.ranges);
    }
}

void Authorizer::remove(const Acl& acl) {
    decisions_.clear();
    const auto type = static_cast<size_t>(acl.resource);
    if (type >= std::tuple_size_v<Subject>) return;
    const auto subject = subjects_.find(acl.principal);
    CHECK(subject != subjects_.end(), "only what was added is removed");
    erase(subject->second[type], acl);
    const bool is_empty = std::ranges::all_of(subject->second, [](const Entries& entries) {
        return entries.literal.empty() && entries.prefixed.empty();
    });
    if (is_empty) subjects_.erase(subject);
    if (policy_.allow_without_rules) erase(subjects_[std::string(kAnybody)][type], acl);
}

/// From the longest to the shortest. What sorts right before a name is the longest rule that covers it, or
/// shares with it all that such a rule can have.
template <class Visit>
void Authorizer::visit_prefixes(const Entries& entries, std::string_view name, Visit visit) {
    const auto& prefixed = entries.prefixed;
    for (auto at = prefixed.upper_bound(name); at != prefixed.begin();) {
        --at;
        const std::string& found = at->first;
        const size_t common = common_length(found, name);
        if (common == found.size()) {
            visit(Pattern{PatternType::prefixed, found}, at->second);
            name = found;
        } else {
            name = name.substr(0, common);
            at = prefixed.upper_bound(name);
        }
    }
}

template <class Visit>
void Authorizer::visit_covering(const Entries& entries, std::string_view name, Visit visit) {
    const auto visit_one = [&](std::string_view literal) {
        const auto found = entries.literal.find(literal);
        if (found != entries.literal.end()) {
            visit(Pattern{PatternType::literal, found->first}, found->second);
        }
    };
    if (!entries.literal.empty()) {
        visit_one(name);
        if (name != kEverything) visit_one(kEverything);
    }
    if (!entries.prefixed.empty()) visit_prefixes(entries, name, visit);
}

const Authorizer::Entries* Authorizer::entries_of(std::string_view principal,
                                                  ResourceType type) const {
    const auto found = subjects_.find(principal);
    return found == subjects_.end() ? nullptr : &found->second[static_cast<size_t>(type)];
}

Authorizer::Masks Authorizer::masks(const Actor& actor,
                                    ResourceType type,
                                    std::string_view name) const {
    Masks sum;
    for (const std::string_view principal : {actor.principal, kEverybody}) {
        const Entries* const entries = entries_of(principal, type);
        if (entries == nullptr) continue;
        visit_covering(*entries, name, [&](const Pattern&, const Entry& entry) {
            add_masks(entry, actor.host, sum);
        });
    }
    return sum;
}

bool Authorizer::is_ruled(ResourceType type, std::string_view name) const {
    const Entries* const entries = entries_of(kAnybody, type);
    bool found = false;
    if (entries != nullptr) {
        visit_covering(*entries, name, [&](const Pattern&, const Entry&) { found = true; });
    }
    return found;
}

int32_t Authorizer::operations(const Actor& actor, ResourceType type, std::string_view name) const {
    const int32_t possible = operations_on(type);
    if (policy_.super_users.contains(actor.principal)) return possible;
    const Masks found = masks(actor, type, name);
    if (policy_.allow_without_rules && !is_ruled(type, name)) return possible;
    return possible & found.allowed & ~found.denied;
}

bool Authorizer::allows(const Actor& actor,
                        Operation operation,
                        ResourceType type,
                        std::string_view name) const {
    if (!policy_.super_users.empty() && policy_.super_users.contains(actor.principal)) return true;
    const int32_t allowed = decisions_.find_or({actor.principal, actor.host, type, name}, [&] {
        if (policy_.allow_without_rules && !is_ruled(type, name)) return ~0;
        const Masks found = masks(actor, type, name);
        return found.allowed & ~found.denied;
    });
    return (allowed & bit_of(operation)) != 0;
}

bool Authorizer::says(const Entry& entry,
                      std::string_view host,
                      Operation operation,
                      Effect effect) {
    return std::ranges::any_of(entry.rules, [&](const Rule& rule) {
        const bool fits = rule.operation == operation || rule.operation == Operation::all;
        return fits && rule.effect == effect && rule.host.covers(host);
    });
}

bool Authorizer::is_denied(const Actor& actor,
                           Operation operation,
                           ResourceType type,
                           const Pattern& pattern) const {
    bool denied = false;
    for (const std::string_view principal : {actor.principal, kEverybody}) {
        const Entries* const entries = entries_of(principal, type);
        if (entries == nullptr) continue;
        visit_covering(*entries, pattern.name, [&](const Pattern& by, const Entry& entry) {
            // A prefix is left with other names when one is denied.
            const bool takes_all = by.type == PatternType::prefixed || by.name == kEverything ||
                                   pattern.type == PatternType::literal;
            denied = denied || (takes_all && says(entry, actor.host, operation, Effect::deny));
        });
    }
    return denied;
}

bool Authorizer::allows_somewhere(const Actor& actor,
                                  Operation operation,
                                  ResourceType type) const {
    // Any name will do for super users, and where nothing is ruled.
    if (allows(actor, operation, type, "hardcode")) return true;
    const auto opens = [&](PatternType pattern) {
        return [&, pattern](const auto& named) {
            return says(named.second, actor.host, operation, Effect::allow) &&
                   !is_denied(actor, operation, type, {pattern, named.first});
        };
    };
    for (const std::string_view principal : {actor.principal, kEverybody}) {
        const Entries* const entries = entries_of(principal, type);
        if (entries == nullptr) continue;
        if (std::ranges::any_of(entries->literal, opens(PatternType::literal))) return true;
        if (std::ranges::any_of(entries->prefixed, opens(PatternType::prefixed))) return true;
    }
    return false;
}

Verdict Authorizer::explain(const Actor& actor,
                            Operation operation,
                            ResourceType type,
                            std::string_view name) const {
    if (policy_.super_users.contains(actor.principal)) {
        return {true, Verdict::Ground::super_user, {}};
    }
    Verdict verdict{allows(actor, operation, type, name), Verdict::Ground::no_rule_allows, {}};
    const int32_t bit = bit_of(operation);
    for (const std::string_view principal : {actor.principal, kEverybody}) {
        const Entries* const entries = entries_of(principal, type);
        if (entries == nullptr) continue;
        visit_covering(*entries, name, [&](const Pattern& by, const Entry& entry) {
            for (const Rule& rule : entry.rules) {
                const Masks says = masks_of(rule.operation, rule.effect);
                const bool decides = ((verdict.allowed ? says.allowed : says.denied) & bit) != 0;
                if (verdict.rule || !decides || !rule.host.covers(actor.host)) continue;
                verdict.ground = Verdict::Ground::rule;
                verdict.rule = Acl{type,
                                   std::string(by.name),
                                   by.type,
                                   std::string(principal),
                                   rule.host.text(),
                                   rule.operation,
                                   rule.effect};
            }
        });
    }
    if (verdict.allowed && !verdict.rule) verdict.ground = Verdict::Ground::nothing_ruled;
    return verdict;
}

}  // namespace ottla::security
