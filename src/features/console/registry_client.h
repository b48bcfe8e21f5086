// SPDX-License-Identifier: Apache-2.0
// RegistryClient: the cluster's schema registry for one console call, under the ACLs of its user.
#pragma once

#include <string>
#include <utility>

#include "client/schema_client.h"
#include "contracts/schema_registry.h"
#include "features/console/caller.h"

namespace ottla::console {

class RegistryClient final : public client::SchemaClient {
public:
    RegistryClient(broker::SchemaRegistry& registry, const Caller& caller)
        : SchemaClient(caller.runtime()), registry_(registry), actor_(caller.actor()) {}

    [[nodiscard]] bool is_enabled() const { return registry_.is_enabled(); }

private:
    Task<Result<Response>> send(std::string method, std::string target, std::string body) override {
        broker::RegistryCall request{std::move(method), std::move(target), std::move(body),
                                     std::string(actor_.principal), std::string(actor_.host)};
        broker::RegistryResponse response = co_await registry_.call(std::move(request));
        co_return Response{response.status, std::move(response.body)};
    }

    broker::SchemaRegistry& registry_;
    security::Actor actor_;
};

}  // namespace ottla::console
