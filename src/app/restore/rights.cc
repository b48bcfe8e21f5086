// SPDX-License-Identifier: Apache-2.0
#include "app/restore/rights.h"

#include <fmt/format.h>

#include <set>
#include <string_view>
#include <utility>

#include "app/restore/hashed_id.h"
#include "base/uuid.h"
#include "controller/access_rules.h"

namespace ottla::app::restore {

namespace {

using metadata::MetadataImage;

class DeletedTopics {
public:
    DeletedTopics(const MetadataImage& point,
                  const std::map<Uuid, AddedTopic>& added,
                  const MetadataImage& later) {
        for (const auto& [name, topic] : later.topics) others_.insert(name);
        for (const auto& [name, topic] : point.topics) {
            // A topic of the point that has another name later was deleted, and undeleted under that name.
            const metadata::TopicPtr live = later.topic(topic->id);
            if (live && (live->name == name || added.contains(topic->id))) {
                others_.insert(name);
                continue;
            }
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

void add_acl_changes(const MetadataImage& point,
                     const MetadataImage& later,
                     const DeletedTopics& deleted,
                     RightsChanges& found) {
    std::set<security::Acl> before;
    std::set<security::Acl> after;
    for (const auto& [id, record] : later.acls) after.insert(controller::acl_of(*record));
    for (const auto& [id, record] : point.acls) {
        const security::Acl acl = controller::acl_of(*record);
        before.insert(acl);
        if (after.contains(acl)) continue;
        const bool is_ignored = deleted.are_all_of(acl);
        if (!is_ignored) found.records.emplace_back(protocol::RemoveAccessControlEntryRecord{id});
        (is_ignored ? found.ignored : found.texts)
            .push_back("an ACL was removed: " + to_string(acl));
    }
    for (const auto& [id, record] : later.acls) {
        const security::Acl acl = controller::acl_of(*record);
        if (before.contains(acl)) continue;
        const bool is_ignored = acl.effect != security::Effect::deny &&
                                acl.pattern != security::PatternType::prefixed &&
                                deleted.are_all_of(acl);
        if (!is_ignored) found.records.emplace_back(*record);
        (is_ignored ? found.ignored : found.texts).push_back("an ACL was added: " + to_string(acl));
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

std::set<security::Acl> acls_covering(const decltype(MetadataImage::acls)& acls,
                                      const std::string& topic) {
    const security::AclFilter filter{.resource = security::ResourceType::topic,
                                     .name = topic,
                                     .pattern = security::PatternType::match};
    std::set<security::Acl> found;
    for (const auto& [id, record] : acls) {
        security::Acl acl = controller::acl_of(*record);
        if (filter.matches(acl)) found.insert(std::move(acl));
    }
    return found;
}

/// The ALLOWs on a deleted topic's name may be meant for its successor, so it gets those that it had last.
std::set<security::Acl> acls_of(const AddedTopic& topic,
                                const MetadataImage& later,
                                bool takes_last) {
    std::set<security::Acl> acls = acls_covering(later.acls, topic.old_name);
    if (!takes_last) return acls;
    const auto is_own = [&topic](const security::Acl& acl) {
        return acl.pattern == security::PatternType::literal && acl.name == topic.old_name;
    };
    std::erase_if(acls, [&is_own](const security::Acl& acl) {
        return is_own(acl) && acl.effect != security::Effect::deny;
    });
    for (const security::Acl& acl : acls_covering(*topic.last_acls, topic.old_name)) {
        if (is_own(acl)) acls.insert(acl);
    }
    return acls;
}

protocol::AccessControlEntryRecord acl_record_of(const security::Acl& acl, const Uuid& topic_id) {
    return {.id = hashed_id(to_string(topic_id) + to_string(acl)),
            .resource_type = static_cast<int8_t>(acl.resource),
            .resource_name = acl.name,
            .pattern_type = static_cast<int8_t>(acl.pattern),
            .principal = acl.principal,
            .host = acl.host,
            .operation = static_cast<int8_t>(acl.operation),
            .permission_type = static_cast<int8_t>(acl.effect)};
}

}  // namespace

RightsChanges added_topic_rights(const MetadataImage& restored,
                                 const std::map<Uuid, AddedTopic>& topics,
                                 const MetadataImage& later,
                                 bool trusts_last) {
    RightsChanges found;
    for (const auto& [id, topic] : topics) {
        const std::string name = restored.topic(id)->name;
        const bool is_renamed = name != topic.old_name;
        const bool takes_last = trusts_last && topic.last_acls && !later.topic(id);
        if (!is_renamed && !takes_last) continue;
        const std::set<security::Acl> wanted = acls_of(topic, later, takes_last);
        std::set<security::Acl> present = acls_covering(restored.acls, name);
        if (is_renamed)
            found.texts.push_back(fmt::format(
                "the later topic {0} comes back as {1}, because the point has another topic {0}. "
                "{2} ACL(s) of the old name apply to the new one",
                topic.old_name, name, wanted.size()));
        for (const security::Acl& acl : present) {
            if (is_renamed && !wanted.contains(acl))
                found.texts.push_back(fmt::format("an ACL covers {}, but did not cover {}: {}",
                                                  name, topic.old_name, to_string(acl)));
        }
        for (security::Acl acl : wanted) {
            if (present.contains(acl)) continue;
            acl.name = name;
            acl.pattern = security::PatternType::literal;
            if (!present.insert(acl).second) continue;
            found.records.emplace_back(acl_record_of(acl, id));
            found.texts.push_back("a later topic keeps an ACL that it had: " + to_string(acl));
        }
    }
    return found;
}

std::set<Uuid> topics_with_acls(const MetadataImage& image) {
    std::set<std::string_view> prefixes;
    std::set<Uuid> found;
    for (const auto& [id, record] : image.acls) {
        if (record->resource_type != std::to_underlying(security::ResourceType::topic)) continue;
        if (record->pattern_type == std::to_underlying(security::PatternType::prefixed)) {
            prefixes.insert(record->resource_name);
        } else if (record->resource_name == security::kEverything) {
            prefixes.insert("");
        } else if (const metadata::TopicPtr topic = image.topic(record->resource_name)) {
            found.insert(topic->id);
        }
    }
    for (const std::string_view prefix : prefixes) {
        for (auto at = image.topics.lower_bound(std::string(prefix));
             at != image.topics.end() && at->first.starts_with(prefix); ++at)
            found.insert(at->second->id);
    }
    return found;
}

RightsChanges closing_rights(const MetadataImage& restored,
                             const MetadataImage& point,
                             const std::map<Uuid, AddedTopic>& added,
                             const MetadataImage& later,
                             bool trusts_last) {
    RightsChanges found;
    const std::set<Uuid> closed = topics_with_acls(restored);
    const std::set<Uuid> closed_at_point = topics_with_acls(point);
    for (const auto& [name, topic] : restored.topics) {
        const auto addition = added.find(topic->id);
        const bool is_added = addition != added.end();
        const std::string& old_name = is_added ? addition->second.old_name : name;
        // An undelete may have given it another name.
        const metadata::TopicPtr live = later.topic(topic->id);
        if (closed.contains(topic->id) || (live && live->name == old_name)) continue;
        std::set<security::Acl> before;
        if (is_added && trusts_last && addition->second.last_acls)
            before = acls_covering(*addition->second.last_acls, old_name);
        if (!is_added && closed_at_point.contains(topic->id))
            before = acls_covering(point.acls, name);
        std::set<security::Acl> copies;
        for (security::Acl acl : before) {
            acl.name = name;
            acl.pattern = security::PatternType::literal;
            if (!copies.insert(acl).second) continue;
            found.records.emplace_back(acl_record_of(acl, topic->id));
            found.texts.push_back(
                "a topic that was deleted since would have no ACL, so it keeps one that was "
                "removed later: " +
                to_string(acl));
        }
    }
    return found;
}

RightsChanges rights_changes(const MetadataImage& point,
                             const std::map<Uuid, AddedTopic>& added,
                             const MetadataImage& later) {
    RightsChanges found;
    add_user_changes(point, later, found);
    add_token_changes(point, later, found);
    add_acl_changes(point, later, DeletedTopics(point, added, later), found);
    return found;
}

}  // namespace ottla::app::restore
