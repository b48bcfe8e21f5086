// SPDX-License-Identifier: Apache-2.0
#include "app/cli/acl_changes.h"

#include <fmt/format.h>

#include <algorithm>

#include "app/cli/acl_words.h"
#include "app/cli/feature_levels.h"
#include "app/cli/requests.h"
#include "app/common/output.h"
#include "base/java_text.h"
#include "client/access.h"
#include "client/configs.h"
#include "protocol/describe_cluster.h"
#include "security/authorizer.h"

namespace ottla::app {
namespace {

/// Half of a controller's limit, which leaves space for the cluster's ACLs in the last request.
constexpr size_t kAclsPerRequest = 5000;

std::vector<std::vector<security::Acl>> acl_batches(std::vector<security::Acl> acls,
                                                    security::Effect first) {
    const auto is_of_cluster = [](const security::Acl& acl) {
        return acl.resource == security::ResourceType::cluster;
    };
    std::ranges::sort(acls, {}, [&](const security::Acl& acl) {
        return std::pair(is_of_cluster(acl), acl.effect != first);
    });
    std::vector<std::vector<security::Acl>> batches;
    for (security::Acl& acl : acls) {
        const size_t max_size = kAclsPerRequest * (is_of_cluster(acl) ? 2 : 1);
        // A controller accepts or refuses each ACL of a request by itself.
        const bool has_other_effect = !batches.empty() &&
                                      batches.back().back().effect != acl.effect &&
                                      !is_of_cluster(batches.back().back());
        if (batches.empty() || batches.back().size() >= max_size || has_other_effect)
            batches.emplace_back();
        batches.back().push_back(std::move(acl));
    }
    return batches;
}

/// The result has no value if no broker shows the setting.
Task<std::optional<bool>> any_broker_allows_without_acls(Session session) {
    const auto brokers = co_await session.client.brokers(session.deadline());
    if (!brokers) co_return std::nullopt;
    std::optional<bool> allows;
    for (const BrokerId broker : *brokers) {
        const auto settings = co_await read_access_settings(session, broker);
        if (!settings) continue;
        if (settings->allows_without_acls != false) co_return settings->allows_without_acls;
        allows = false;
    }
    co_return allows;
}

}  // namespace

Task<Result<AccessSettings>> read_access_settings(Session session, BrokerId broker) {
    auto describing = client::describe_configs(session.client, client::ConfigOf::broker,
                                               std::to_string(broker.value()), session.deadline());
    CO_TRY(const auto entries, co_await std::move(describing));
    AccessSettings settings;
    for (const client::ConfigEntry& entry : entries) {
        if (!entry.value && !entry.is_sensitive) continue;
        if (entry.name == "super.users") settings.super_users = entry.value;
        if (entry.name == "allow.everyone.if.no.acl.found") {
            settings.allows_without_acls = entry.value.transform(
                [](const std::string& value) { return ascii_lower(value) == "true"; });
        }
    }
    co_return settings;
}

Task<security::AclRemoval> plan_acl_removal(Session session,
                                            std::vector<security::Acl> unwanted,
                                            std::vector<security::Acl> staying,
                                            bool may_widen) {
    if (may_widen) co_return security::AclRemoval{std::move(unwanted), {}, {}};
    security::AclRemoval cautious = security::plan_removal(unwanted, staying, true);
    if (cautious.kept_last.empty()) co_return cautious;
    const std::optional<bool> allows = co_await any_broker_allows_without_acls(session);
    if (allows == false) co_return security::plan_removal(std::move(unwanted), staying, false);
    if (!allows) notice("cannot read allow.everyone.if.no.acl.found, so it is assumed to be true");
    co_return cautious;
}

Status report_kept_acls(const security::AclRemoval& plan) {
    for (const security::Acl& acl : plan.kept_denials)
        notice(fmt::format("keeping {}: removing a DENY can widen access", to_string(acl)));
    for (const security::Acl& acl : plan.kept_last) {
        notice(
            fmt::format("keeping {}: no other ACL would cover {}, and "
                        "allow.everyone.if.no.acl.found would open it to everyone",
                        to_string(acl), resource_text(acl)));
    }
    if (!plan.kept_last.empty()) {
        notice(
            "an ALLOW that is kept still grants access; to revoke it, first give its resource "
            "another ACL, with `ottla acl allow` for those who should use it or `ottla acl deny` "
            "for this user, and then run this command again");
    }
    const size_t kept = plan.kept_denials.size() + plan.kept_last.size();
    if (kept == 0) return {};
    return fail(ErrorCode::policy_violation,
                fmt::format("{} ACL(s) stay, because removing them can widen access; add {} to "
                            "remove them too",
                            kept, kWidenAccessOption));
}

Task<Status> check_may_change_acls(Session session) {
    protocol::DescribeClusterRequest request;
    request.include_cluster_authorized_operations = true;
    CO_TRY(const auto cluster, co_await call_any(session, request));
    const int32_t allowed = cluster.cluster_authorized_operations;
    if (allowed < 0 || (allowed & security::bits_of({security::Operation::alter})) != 0)
        co_return Status();
    co_return fail(ErrorCode::cluster_authorization_failed,
                   "changing ACLs requires the operation alter on the cluster");
}

Task<Status> check_supports_range(Session session, std::string host) {
    constexpr int16_t kFirstVersionWithRanges = 32;
    CO_TRY(ClusterFeatures cluster, co_await describe_features(session));
    if (cluster.features["metadata.version"].finalized >= kFirstVersionWithRanges)
        co_return Status();
    co_return fail(ErrorCode::unsupported_version,
                   fmt::format("{}: ACLs with a CIDR range require metadata.version {}", host,
                               kFirstVersionWithRanges));
}

Task<Status> create_acls(Session session, std::vector<security::Acl> acls) {
    const auto range = std::ranges::find_if(acls, security::is_range, &security::Acl::host);
    if (range != acls.end()) CO_TRY_STATUS(co_await check_supports_range(session, range->host));
    const auto lower =
        std::ranges::find_if(acls, has_lower_case_subject, &security::Acl::principal);
    if (lower != acls.end()) {
        notice(
            fmt::format("warning: {} matches no certificate unless ssl.principal.mapping.rules "
                        "lowers the case: a subject is written like CN=a,OU=b",
                        lower->principal));
    }
    client::Acls admin(session.client);
    for (auto& batch : acl_batches(std::move(acls), security::Effect::deny)) {
        CO_TRY_STATUS(co_await admin.create(std::move(batch), session.deadline()));
    }
    co_return Status();
}

Task<Status> delete_acls(Session session, std::vector<security::Acl> acls) {
    client::Acls admin(session.client);
    for (const auto& batch : acl_batches(std::move(acls), security::Effect::allow)) {
        std::vector<security::AclFilter> filters;
        filters.reserve(batch.size());
        for (const security::Acl& acl : batch) {
            filters.push_back({acl.resource, acl.name, acl.pattern, acl.principal, acl.host,
                               acl.operation, acl.effect});
        }
        CO_TRY_STATUS(co_await admin.remove(std::move(filters), session.deadline()));
    }
    co_return Status();
}

Task<Result<std::vector<security::Acl>>> delete_matching_acls(Session session,
                                                              security::AclFilter filter) {
    client::Acls admin(session.client);
    const std::vector filters(1, filter);
    auto deleted = co_await admin.remove(filters, session.deadline());
    // That is also the error for a filter that matches too many.
    if (deleted || deleted.error().code != ErrorCode::invalid_request) co_return deleted;
    CO_TRY(auto matching, co_await admin.list(filter, session.deadline()));
    CO_TRY_STATUS(co_await delete_acls(session, matching));
    co_return matching;
}

}  // namespace ottla::app
