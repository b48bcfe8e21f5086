// SPDX-License-Identifier: Apache-2.0
#include "client/access.h"

#include <fmt/format.h>

#include "ottla/workers.h"
#include "protocol/alter_user_scram_credentials.h"
#include "protocol/create_acls.h"
#include "protocol/delete_acls.h"
#include "protocol/describe_acls.h"
#include "protocol/describe_user_scram_credentials.h"

namespace ottla::client {

namespace {

using security::Acl;

Status check_access(std::string_view what, int16_t wire, const std::optional<std::string>& why) {
    const auto code = static_cast<ErrorCode>(wire);
    if (code == ErrorCode::none) return {};
    return fail(code, fmt::format("{}: {}", what, why.value_or(std::string(name_of(code)))));
}

/// The fields of both filters are the same.
template <class Wire>
void fill(Wire& wire, const security::AclFilter& filter) {
    wire.resource_type_filter = static_cast<int8_t>(filter.resource);
    wire.resource_name_filter = filter.name;
    wire.pattern_type_filter = static_cast<int8_t>(filter.pattern);
    wire.principal_filter = filter.principal;
    wire.host_filter = filter.host;
    wire.operation = static_cast<int8_t>(filter.operation);
    wire.permission_type = static_cast<int8_t>(filter.effect);
}

template <class Resource, class Entry>
Acl acl_of(const Resource& resource, const Entry& entry) {
    return {static_cast<security::ResourceType>(resource.resource_type),
            resource.resource_name,
            static_cast<security::PatternType>(resource.pattern_type),
            entry.principal,
            entry.host,
            static_cast<security::Operation>(entry.operation),
            static_cast<security::Effect>(entry.permission_type)};
}

}  // namespace

Task<Result<std::vector<Acl>>> Acls::list(security::AclFilter filter, Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::DescribeAclsRequest request;
    fill(request, filter);
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(check_access("ACL request failed", answer.error_code, answer.error_message));
    std::vector<Acl> rules;
    for (const auto& resource : answer.resources) {
        for (const auto& entry : resource.acls) rules.push_back(acl_of(resource, entry));
    }
    co_return rules;
}

Task<Status> Acls::create(std::vector<Acl> rules, Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::CreateAclsRequest request;
    for (const Acl& rule : rules) {
        auto& one = request.creations.emplace_back();
        one.resource_type = static_cast<int8_t>(rule.resource);
        one.resource_name = rule.name;
        one.resource_pattern_type = static_cast<int8_t>(rule.pattern);
        one.principal = rule.principal;
        one.host = rule.host;
        one.operation = static_cast<int8_t>(rule.operation);
        one.permission_type = static_cast<int8_t>(rule.effect);
    }
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    for (size_t i = 0; i < answer.results.size() && i < rules.size(); ++i) {
        const auto& result = answer.results[i];
        CO_TRY_STATUS(check_access(to_string(rules[i]), result.error_code, result.error_message));
    }
    co_return Status{};
}

Task<Result<std::vector<Acl>>> Acls::remove(std::vector<security::AclFilter> filters,
                                            Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::DeleteAclsRequest request;
    for (const auto& filter : filters) fill(request.filters.emplace_back(), filter);
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    std::vector<Acl> removed;
    for (const auto& result : answer.filter_results) {
        CO_TRY_STATUS(check_access("ACL request failed", result.error_code, result.error_message));
        for (const auto& one : result.matching_acls) removed.push_back(acl_of(one, one));
    }
    co_return removed;
}

Task<Result<std::vector<UserCredential>>> Users::list(std::vector<std::string> names,
                                                      Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::DescribeUserScramCredentialsRequest request;
    if (!names.empty()) request.users.emplace();
    for (std::string& name : names) request.users->push_back({std::move(name)});
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(check_access("users", answer.error_code, answer.error_message));
    std::vector<UserCredential> credentials;
    for (const auto& result : answer.results) {
        CO_TRY_STATUS(check_access(result.user, result.error_code, result.error_message));
        for (const auto& one : result.credential_infos) {
            credentials.push_back({result.user,
                                   static_cast<security::ScramMechanism>(one.mechanism),
                                   one.iterations});
        }
    }
    co_return credentials;
}

Task<Status> Users::set(UserCredential what, std::string password, Instant deadline) {
    const uint64_t high = client_.runtime().random();
    const uint64_t low = client_.runtime().random();
    const std::string bytes = security::make_salt(fmt::format("{} {}", high, low));
    protocol::AlterUserScramCredentialsRequest request;
    auto& one = request.upsertions.emplace_back();
    one.name = what.user;
    one.mechanism = static_cast<int8_t>(what.mechanism);
    one.iterations = what.iterations;
    one.salt = Buffer::copy_of(bytes);
    auto stretch = [&] {
        return security::stretch(security::hash_of(what.mechanism), password, bytes,
                                 what.iterations);
    };
    const std::string stretched = co_await run_on_worker(client_.runtime(), stretch);
    one.salted_password = Buffer::copy_of(stretched);
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    for (const auto& result : answer.results) {
        CO_TRY_STATUS(check_access(result.user, result.error_code, result.error_message));
    }
    co_return Status{};
}

Task<Status> Users::remove(std::string name, security::ScramMechanism mechanism, Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::AlterUserScramCredentialsRequest request;
    request.deletions.push_back({name, static_cast<int8_t>(mechanism)});
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    for (const auto& result : answer.results) {
        CO_TRY_STATUS(check_access(result.user, result.error_code, result.error_message));
    }
    co_return Status{};
}

}  // namespace ottla::client
