// SPDX-License-Identifier: Apache-2.0
// SchemaRegistry: the cluster's schema registry, for features that act on behalf of a user. Implemented by
// features/registry. Calls and responses are those of its HTTP API (docs/SCHEMA_REGISTRY.md), and the user's ACLs apply.
// Every data shard has its own instance.
#pragma once

#include <string>

#include "ottla/task.h"
#include "schemas/schema.h"

namespace ottla::broker {

struct RegistryCall {
    std::string method = "GET";
    std::string target{};  ///< the percent-encoded path, with the query
    std::string body{};
    std::string principal{};  ///< with its type: User:alice
    std::string host{};       ///< the user's address
};

struct RegistryResponse {
    int status = 200;
    std::string body;
};

/// A method for `call_as_mirror`: the next ids of all contexts leave a wide gap.
inline constexpr std::string_view kSkipSchemaIds = "SKIP";

class SchemaRegistry {
public:
    /// Whether a broker of the cluster has schema.registry.listener. Otherwise every call fails.
    [[nodiscard]] virtual bool is_enabled() const = 0;
    virtual Task<RegistryResponse> call(RegistryCall call) = 0;
    /// With every permission and in mode IMPORT, also while a mirror makes the registry read-only.
    virtual Task<RegistryResponse> call_as_mirror(RegistryCall call) = 0;
    /// The parsed schema of a version that a call has returned. It checks no permission.
    virtual Task<Result<schemas::SchemaPtr>> parse(std::string subject, int32_t version) = 0;

protected:
    ~SchemaRegistry() = default;
};

}  // namespace ottla::broker
