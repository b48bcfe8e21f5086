// SPDX-License-Identifier: Apache-2.0
// Quotas as administrators see and change them (KIP-546); the controller decides (controller/quotas.h).
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "controller/refusal.h"
#include "features/administration/apis.h"
#include "features/administration/change_note.h"
#include "server/common.h"

namespace ottla::server {

namespace {

using protocol::AlterClientQuotasRequest;
using protocol::AlterClientQuotasResponse;
using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;

/// Kafka's numbers of how a part of an entity is matched; 1 between them is its default.
constexpr int8_t kExact = 0;
constexpr int8_t kAny = 2;

/// What entities have to look like.
struct Filter {
    metadata::QuotaEntity exact;
    std::set<std::string, std::less<>> any;

    [[nodiscard]] bool names(std::string_view type) const {
        return exact.contains(type) || any.contains(type);
    }
    [[nodiscard]] bool matches(const metadata::QuotaEntity& entity, bool strict) const {
        if (strict && entity.size() != exact.size() + any.size()) return false;
        const auto has = [&entity](const auto& part) {
            const auto found = entity.find(part.first);
            return found != entity.end() && found->second == part.second;
        };
        const auto has_any = [&entity](const std::string& type) { return entity.contains(type); };
        return std::ranges::all_of(exact, has) && std::ranges::all_of(any, has_any);
    }
};

std::unexpected<Error> bad(std::string detail) {
    return fail(ErrorCode::invalid_request, std::move(detail));
}

Status add_component(const DescribeClientQuotasRequest::ComponentData& component, Filter& filter) {
    const std::string& type = component.entity_type;
    if (type.empty()) return bad("Invalid empty entity type.");
    if (filter.names(type)) {
        return bad(fmt::format("Entity type {} cannot appear more than once in the filter.", type));
    }
    if (type != "user" && type != "client-id" && type != "ip") {
        return fail(ErrorCode::unsupported_version,
                    fmt::format("Unsupported entity type {}", type));
    }
    const bool is_exact = component.match_type == kExact;
    if (component.match_type < kExact || component.match_type > kAny) {
        return bad(fmt::format("Unknown match type {}", component.match_type));
    }
    if (is_exact != component.match.has_value()) {
        return bad(
            "A match name is required for the exact match type, and must be null for the "
            "other match types.");
    }
    if (component.match_type == kAny) {
        filter.any.insert(type);
    } else {
        filter.exact.emplace(type, component.match);
    }
    return {};
}

Result<Filter> filter_of(const DescribeClientQuotasRequest& request) {
    Filter filter;
    for (const auto& component : request.components) TRY_STATUS(add_component(component, filter));
    if (filter.names("ip") && (filter.names("user") || filter.names("client-id"))) {
        return bad(
            "Invalid entity filter component combination. IP filter component should not be used "
            "with "
            "user or clientId filter component.");
    }
    return filter;
}

}  // namespace

Task<DescribeClientQuotasResponse> handle_describe_client_quotas(
    Context context, DescribeClientQuotasRequest request) {
    DescribeClientQuotasResponse response;
    const Result<Filter> filter = filter_of(request);
    if (!filter) {
        response.error_code = to_wire(filter.error().code);
        response.error_message = filter.error().detail;
        co_return response;
    }
    response.entries.emplace();
    for (const auto& [entity, quotas] : context.image().client_quotas) {
        if (!filter->matches(entity, request.strict)) continue;
        auto& entry = response.entries->emplace_back();
        for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
        for (const auto& [key, value] : *quotas) entry.values.push_back({key, value});
    }
    co_return response;
}

Task<AlterClientQuotasResponse> handle_alter_client_quotas(Context context,
                                                           AlterClientQuotasRequest request) {
    ChangeNote note(context);
    auto asking = context.ask_controller(request);
    const auto answer = co_await std::move(asking);
    if (!answer) co_return controller::refuse(request, answer.error());
    for (const auto& entry : answer->entries) {
        if (request.validate_only || entry.error_code != 0) continue;
        metadata::QuotaEntity entity;
        for (const auto& part : entry.entity) entity[part.entity_type] = part.entity_name;
        note.add(broker::quota_subject(entity));
    }
    co_await note.send();
    co_return *answer;
}

}  // namespace ottla::server
