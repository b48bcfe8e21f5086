// SPDX-License-Identifier: Apache-2.0
#include "client/quotas.h"

#include <fmt/format.h>

#include "protocol/alter_client_quotas.h"
#include "protocol/describe_client_quotas.h"

namespace ottla::client {

namespace {

/// How DescribeClientQuotas compares a component.
enum class Match : int8_t { exact = 0, default_entity = 1 };

Status check_quotas(int16_t wire, const std::optional<std::string>& why) {
    const auto code = static_cast<ErrorCode>(wire);
    if (code == ErrorCode::none) return {};
    return fail(code,
                fmt::format("quotas: {}{}{}", name_of(code), why ? ": " : "", why.value_or("")));
}

}  // namespace

Task<Result<std::vector<QuotaOf>>> Quotas::list(std::optional<QuotaEntity> entity,
                                                Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::DescribeClientQuotasRequest request;
    request.strict = entity.has_value();
    for (const auto& [type, name] : entity.value_or(QuotaEntity{})) {
        const Match match = name ? Match::exact : Match::default_entity;
        request.components.push_back(
            {.entity_type = type, .match_type = static_cast<int8_t>(match), .match = name});
    }
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(check_quotas(answer.error_code, answer.error_message));
    std::vector<QuotaOf> quotas;
    if (!answer.entries) co_return quotas;
    for (const auto& entry : *answer.entries) {
        QuotaOf& one = quotas.emplace_back();
        for (const auto& part : entry.entity) one.entity[part.entity_type] = part.entity_name;
        for (const auto& value : entry.values) one.values[value.key] = value.value;
    }
    co_return quotas;
}

Task<Status> Quotas::change(QuotaEntity entity,
                            std::map<std::string, std::optional<double>> changes,
                            Instant deadline,
                            bool validate_only) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::AlterClientQuotasRequest request;
    request.validate_only = validate_only;
    auto& entry = request.entries.emplace_back();
    for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
    for (const auto& [key, value] : changes) {
        entry.ops.push_back({.key = key, .value = value.value_or(0), .remove = !value});
    }
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    for (const auto& result : answer.entries) {
        CO_TRY_STATUS(check_quotas(result.error_code, result.error_message));
    }
    co_return Status{};
}

}  // namespace ottla::client
