// SPDX-License-Identifier: Apache-2.0
#include "controller/access_rules.h"

#include "base/settings/access.h"
#include "base/uuid.h"
#include "protocol/metadata_records.h"

namespace ottla::controller {

namespace {

using security::Ranges;

/// KIP-1276.
constexpr int16_t kFirstWithRanges = 32;

using RulePtr = std::shared_ptr<const protocol::AccessControlEntryRecord>;

/// Denies everything of that type to everybody but super users.
RulePtr closing(security::ResourceType type) {
    protocol::AccessControlEntryRecord rule;
    rule.resource_type = static_cast<int8_t>(type);
    rule.resource_name = security::kEverything;
    rule.pattern_type = static_cast<int8_t>(security::PatternType::literal);
    rule.principal = security::kEverybody;
    rule.host = security::kEverything;
    rule.operation = static_cast<int8_t>(security::Operation::all);
    rule.permission_type = static_cast<int8_t>(security::Effect::deny);
    return std::make_shared<const protocol::AccessControlEntryRecord>(std::move(rule));
}

}  // namespace

security::Acl acl_of(const protocol::AccessControlEntryRecord& record) {
    return {static_cast<security::ResourceType>(record.resource_type),
            record.resource_name,
            static_cast<security::PatternType>(record.pattern_type),
            record.principal,
            record.host,
            static_cast<security::Operation>(record.operation),
            static_cast<security::Effect>(record.permission_type)};
}

AccessRules::AccessRules(const Settings& configured) {
    if (configured.text(setting::kAuthorizerClassName).empty()) return;
    authorizer_.emplace(security::Authorizer::Policy{
        .super_users = security::super_users(configured.text(setting::kSuperUsers)),
        .allow_without_rules = configured.flag(setting::kAllowEveryoneIfNoAclFound),
        .ranges = Ranges::unread});
    if (!authorizer_->policy().allow_without_rules) return;
    // That no rule is known says nothing before they were read: the first image replaces these.
    using enum security::ResourceType;
    for (const auto type : {topic, group, cluster, transactional_id, delegation_token, user}) {
        const RulePtr rule = closing(type);
        authorizer_->add(acl_of(*rule));
        followed_ = followed_.with(make_uuid(0, static_cast<uint64_t>(type)), rule);
    }
}

void AccessRules::follow(const metadata::MetadataImage& image) {
    if (!authorizer_) return;
    const Ranges ranges =
        image.metadata_version() >= kFirstWithRanges ? Ranges::read : Ranges::unread;
    security::Authorizer::Policy policy = authorizer_->policy();
    if (policy.ranges != ranges) {
        policy.ranges = ranges;
        authorizer_.emplace(std::move(policy));
        followed_ = {};
    }
    if (followed_.is_same(image.acls)) return;
    // Both are in the order of their ids.
    auto old = followed_.begin();
    auto now = image.acls.begin();
    while (old != followed_.end() || now != image.acls.end()) {
        const bool only_old =
            now == image.acls.end() || (old != followed_.end() && old->first < now->first);
        const bool only_now =
            old == followed_.end() || (now != image.acls.end() && now->first < old->first);
        const bool same = !only_old && !only_now && old->second == now->second;
        if (!only_now && !same) authorizer_->remove(acl_of(*old->second));
        if (!only_old && !same) authorizer_->add(acl_of(*now->second));
        if (!only_now) ++old;
        if (!only_old) ++now;
    }
    followed_ = image.acls;
}

Error not_authorized(security::ResourceType type) {
    using enum security::ResourceType;
    switch (type) {
        case topic: return {ErrorCode::topic_authorization_failed, "Topic authorization failed."};
        case group: return {ErrorCode::group_authorization_failed, "Group authorization failed."};
        case transactional_id:
            return {ErrorCode::transactional_id_authorization_failed,
                    "Transactional Id authorization failed."};
        case delegation_token:
        case user:
            return {ErrorCode::delegation_token_authorization_failed,
                    "Delegation Token authorization failed."};
        default: return {ErrorCode::cluster_authorization_failed, "Cluster authorization failed."};
    }
}

}  // namespace ottla::controller
