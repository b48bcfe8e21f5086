// SPDX-License-Identifier: Apache-2.0
#include "features/registry/api/permissions.h"

#include <fmt/format.h>

#include <cstdint>

#include "features/registry/state/subject.h"

namespace ottla::registry {

Permissions::Decision Permissions::decide(security::Operation operation,
                                          std::string_view scope) const {
    using enum security::Operation;
    std::string_view name = unqualified(scope);
    const auto type =
        name.empty() ? security::ResourceType::cluster : security::ResourceType::topic;
    if (name.empty()) name = security::kCluster;
    if (name.ends_with("-key") || name.ends_with("-value")) name = name.substr(0, name.rfind('-'));
    const int32_t allowed =
        authorizer_ == nullptr ? ~0 : authorizer_->operations(actor_, type, name);
    const bool is_reading = operation == read || operation == describe_configs;
    for (const security::Operation candidate : {operation, read, write}) {
        if ((allowed & security::bits_of({candidate})) != 0)
            return {candidate, type, std::string(name), true};
        if (!is_reading) break;
    }
    return {operation, type, std::string(name), false};
}

web::ApiResult<void> Permissions::require(security::Operation operation, std::string_view scope) {
    const Decision& decision = decisions_.emplace_back(decide(operation, scope));
    if (decision.is_allowed) return {};
    return web::api_error(web::kForbidden, fmt::format("{} is denied operation {} on {} '{}'",
                                                       actor_.principal, name_of(operation),
                                                       name_of(decision.type), decision.resource));
}

}  // namespace ottla::registry
