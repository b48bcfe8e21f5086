// SPDX-License-Identifier: Apache-2.0
// RegistryClient: the cluster's schema registry for one console call, under the ACLs of its user.
#pragma once

#include <string>
#include <utility>

#include "client/schema_client.h"
#include "contracts/schema_registry.h"
#include "contracts/schema_validation.h"
#include "features/console/caller.h"

namespace ottla::console {

class RegistryClient final : public client::SchemaClient {
public:
    RegistryClient(broker::SchemaRegistry& registry, const Caller& caller)
        : SchemaClient(caller.runtime()), registry_(registry), actor_(caller.actor()) {}

    [[nodiscard]] bool is_enabled() const { return registry_.is_enabled(); }
    /// Fails as `register_schema` would, and writes nothing.
    Task<Status> check_registration(const client::SchemaEntry& entry) {
        method_prefix_ = broker::kDryRunMethodPrefix;
        const Result<client::SchemaEntry> registered = co_await register_schema(entry, false);
        method_prefix_ = {};
        // An older leader of `_schemas` cannot tell.
        if (registered || last_status_ == 405) co_return Status();
        co_return std::unexpected(registered.error());
    }

private:
    Task<Result<Response>> send(std::string method, std::string target, std::string body) override {
        method.insert(0, method_prefix_);
        broker::RegistryCall request{std::move(method), std::move(target), std::move(body),
                                     std::string(actor_.principal), std::string(actor_.host)};
        broker::RegistryResponse response = co_await registry_.call(std::move(request));
        last_status_ = response.status;
        co_return Response{response.status, std::move(response.body)};
    }

    broker::SchemaRegistry& registry_;
    security::Actor actor_;
    std::string_view method_prefix_;
    int last_status_ = 0;
};

}  // namespace ottla::console
