// SPDX-License-Identifier: Apache-2.0
#include "app/restore/rights.h"

#include <fmt/format.h>

#include <set>

#include "controller/access_rules.h"

namespace ottla::app::restore {

namespace {

using metadata::MetadataImage;

class DeletedTopics {
public:
    DeletedTopics(const MetadataImage& point, const MetadataImage& later) {
        for (const auto& [name, topic] : later.topics) others_.insert(name);
        for (const auto& [name, topic] : point.topics) {
            const metadata::TopicPtr now = later.topic(name);
            if (now && now->id == topic->id) continue;
            deleted_.insert(name);
            others_.erase(name);
        }
    }

    /// An ACL that also covers another topic is not, since its revocation has to protect that topic.
    [[nodiscard]] bool are_all_of(const security::Acl& acl) const {
        if (acl.resource != security::ResourceType::topic) return false;
        if (acl.pattern != security::PatternType::prefixed) return deleted_.contains(acl.name);
        const auto has_prefix = [&acl](const std::set<std::string>& names) {
            const auto first = names.lower_bound(acl.name);
            return first != names.end() && first->starts_with(acl.name);
        };
        return has_prefix(deleted_) && !has_prefix(others_);
    }

private:
    std::set<std::string> deleted_;
    std::set<std::string> others_;
};

void add_acl_changes(const MetadataImage& point, const MetadataImage& later, RightsChanges& found) {
    const DeletedTopics deleted(point, later);
    std::set<security::Acl> before;
    std::set<security::Acl> after;
    for (const auto& [id, record] : later.acls) after.insert(controller::acl_of(*record));
    for (const auto& [id, record] : point.acls) {
        const security::Acl acl = controller::acl_of(*record);
        before.insert(acl);
        if (after.contains(acl) || deleted.are_all_of(acl)) continue;
        found.records.emplace_back(protocol::RemoveAccessControlEntryRecord{id});
        found.texts.push_back("an ACL was removed: " + to_string(acl));
    }
    for (const auto& [id, record] : later.acls) {
        const security::Acl acl = controller::acl_of(*record);
        if (before.contains(acl) ||
            (acl.pattern != security::PatternType::prefixed && deleted.are_all_of(acl)))
            continue;
        found.records.emplace_back(*record);
        found.texts.push_back("an ACL was added: " + to_string(acl));
    }
}

void add_user_changes(const MetadataImage& point,
                      const MetadataImage& later,
                      RightsChanges& found) {
    std::set<std::string> changed;
    std::set<std::string> before;
    std::set<std::string> after;
    for (const auto& [user, record] : point.scram_credentials) {
        before.insert(user.first);
        if (later.scram_credentials.contains(user)) continue;
        found.records.emplace_back(
            protocol::RemoveUserScramCredentialRecord{user.first, user.second});
        changed.insert(user.first);
    }
    for (const auto& [user, record] : later.scram_credentials) {
        after.insert(user.first);
        const auto* const old = point.scram_credentials.find(user);
        if (old != nullptr && **old == *record) continue;
        found.records.emplace_back(*record);
        changed.insert(user.first);
    }
    for (const std::string& name : changed) {
        const char* const what = before.contains(name) ? "has another password" : "was added";
        found.texts.push_back(
            fmt::format("user {} {}", name, after.contains(name) ? what : "was removed"));
    }
}

void add_token_changes(const MetadataImage& point,
                       const MetadataImage& later,
                       RightsChanges& found) {
    const auto describe = [&found](const protocol::DelegationTokenRecord& token, const char* what) {
        found.texts.push_back(
            fmt::format("delegation token {} of {} {}", token.token_id, token.owner, what));
    };
    for (const auto& [id, record] : point.delegation_tokens) {
        if (later.delegation_tokens.contains(id)) continue;
        found.records.emplace_back(protocol::RemoveDelegationTokenRecord{id});
        describe(*record, "was removed");
    }
    for (const auto& [id, record] : later.delegation_tokens) {
        const auto* const old = point.delegation_tokens.find(id);
        if (old != nullptr && **old == *record) continue;
        found.records.emplace_back(*record);
        describe(*record, old != nullptr ? "has another expiry" : "was added");
    }
}

}  // namespace

RightsChanges rights_changes(const MetadataImage& point, const MetadataImage& later) {
    RightsChanges found;
    add_user_changes(point, later, found);
    add_token_changes(point, later, found);
    add_acl_changes(point, later, found);
    return found;
}

}  // namespace ottla::app::restore
