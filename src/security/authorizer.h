// SPDX-License-Identifier: Apache-2.0
// Authorizer: may this principal, from this address, do that with this resource? Decides as Kafka's
// StandardAuthorizer does:
//
//   super users may do anything
//   a rule covers a resource by its name, by a prefix of it, or as "*"; a principal by its name or as "User:*"
//   one rule that denies wins over all that allow; reading, writing, deleting and altering include describing,
//   altering configs includes describing them (a denial includes nothing)
//   without a rule that covers the resource, for anybody, `allow_without_rules` decides; else the answer is no
//
// Rules are filed by principal, so that a decision costs a few lookups however many there are, and decisions are
// cached until a rule changes. Not for two threads, const or not: a shard has one of its own and keeps it up with the
// metadata (controller/access_rules.h). pure
#pragma once

#include <array>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "security/acl.h"
#include "security/decision_cache.h"
#include "security/host_pattern.h"

namespace ottla::security {

/// Who asks: "User:alice", and the address it asks from.
struct Actor {
    std::string_view principal;
    std::string_view host;
};

/// As super.users writes them: "User:alice;User:CN=x,O=y".
std::set<std::string, std::less<>> super_users(std::string_view text);

/// A decision with its reason.
struct Verdict {
    enum class Ground : uint8_t {
        super_user,
        rule,  ///< `rule` decided
        no_rule_allows,
        nothing_ruled,  ///< no rule covers the resource, and allow.everyone.if.no.acl.found is on
    };
    bool allowed = false;
    Ground ground = Ground::no_rule_allows;
    std::optional<Acl> rule;
};

class Authorizer {
public:
    struct Policy {
        std::set<std::string, std::less<>> super_users;
        bool allow_without_rules = false;
        Ranges ranges = Ranges::read;
        bool operator==(const Policy&) const = default;
    };
    explicit Authorizer(Policy policy) : policy_(std::move(policy)) {}
    [[nodiscard]] const Policy& policy() const { return policy_; }

    void add(const Acl& acl);
    /// One that was added.
    void remove(const Acl& acl);

    [[nodiscard]] bool allows(const Actor& actor,
                              Operation operation,
                              ResourceType type,
                              std::string_view name) const;
    /// The operations that make sense for the type and are allowed, a bit each. It uses no cache, so several threads
    /// may call it on a copy that nothing changes.
    [[nodiscard]] int32_t operations(const Actor& actor,
                                     ResourceType type,
                                     std::string_view name) const;
    /// With at least one resource of the type, whether or not it exists (KIP-679).
    [[nodiscard]] bool allows_somewhere(const Actor& actor,
                                        Operation operation,
                                        ResourceType type) const;
    [[nodiscard]] Verdict explain(const Actor& actor,
                                  Operation operation,
                                  ResourceType type,
                                  std::string_view name) const;

private:
    struct Masks {
        int32_t allowed = 0;
        int32_t denied = 0;
    };
    struct Rule {
        HostPattern host;
        Operation operation;
        Effect effect;
    };
    /// What a rule says about names.
    struct Pattern {
        PatternType type;
        std::string_view name;
    };
    /// Of one principal and one pattern.
    struct Entry {
        std::vector<Rule> rules;
        Masks everywhere;     // of the rules for all hosts
        bool by_host = false;  // there are others
    };
    struct TextHash {
        using is_transparent = void;
        size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
    };
    template <class Value>
    using ByName = std::unordered_map<std::string, Value, TextHash, std::equal_to<>>;
    struct Entries {
        ByName<Entry> literal;
        std::map<std::string, Entry, std::less<>> prefixed;
    };
    /// Of one principal, by type of resource.
    using Subject = std::array<Entries, 8>;

    static Masks masks_of(Operation operation, Effect effect);
    static void sum_up(Entry& entry);
    static void add_masks(const Entry& entry, std::string_view host, Masks& masks);
    template <class Visit>
    static void visit_prefixes(const Entries& entries, std::string_view name, Visit visit);
    /// `visit(Pattern, Entry)` for everything that covers the resource.
    template <class Visit>
    static void visit_covering(const Entries& entries, std::string_view name, Visit visit);
    [[nodiscard]] const Entries* entries_of(std::string_view principal, ResourceType type) const;
    [[nodiscard]] Masks masks(const Actor& actor, ResourceType type, std::string_view name) const;
    [[nodiscard]] bool is_ruled(ResourceType type, std::string_view name) const;
    static void insert(Entries& entries, const Acl& acl, Ranges ranges);
    static void erase(Entries& entries, const Acl& acl);
    /// Does a rule say so by itself, with nothing implied?
    static bool says(const Entry& entry,
                     std::string_view host,
                     Operation operation,
                     Effect effect);
    /// Everything that the pattern covers.
    [[nodiscard]] bool is_denied(const Actor& actor,
                                 Operation operation,
                                 ResourceType type,
                                 const Pattern& pattern) const;

    Policy policy_;
    ByName<Subject> subjects_;
    mutable DecisionCache decisions_;
};

}  // namespace ottla::security
