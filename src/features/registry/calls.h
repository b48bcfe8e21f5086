// SPDX-License-Identifier: Apache-2.0
// Calls: runs the registry's calls on one shard. A known id is served in place. Everything else catches up with the leader
// and runs on a worker, and what turns out to be a change goes on to the writer.
//
// Invariants: a node responds to a change only when it has read it back, unless the leader fails just then. A read does not
// report a subject, version or id as missing that was acknowledged before it began.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "features/registry/change_queue.h"
#include "server/frontend.h"

namespace ottla::registry {

class Calls final : public broker::SchemaRegistry {
public:
    Calls(server::Frontend& frontend, Store& store, ChangeQueue& changes);

    [[nodiscard]] bool is_enabled() const override;
    Task<broker::RegistryResponse> call(broker::RegistryCall call) override;
    Task<broker::RegistryResponse> call_as_mirror(broker::RegistryCall call) override;
    Task<Result<schemas::SchemaPtr>> parse(std::string subject, int32_t version) override;

private:
    struct Evaluation {
        Outcome outcome;
        std::vector<Permissions::Decision> decisions{};
    };

    Task<Evaluation> read(const broker::RegistryCall& call, const Request& request);
    /// On the state that this shard has now.
    Task<Evaluation> evaluate(const broker::RegistryCall& call,
                              const Request& request,
                              Stage stage);
    Task<broker::RegistryResponse> change(const broker::RegistryCall& call);
    void record_decisions(const broker::RegistryCall& call, const Evaluation& evaluation) const;
    void record_change(const broker::RegistryCall& call,
                       const broker::RegistryResponse& response) const;
    /// A copy for the workers. Null without an authorizer.
    std::shared_ptr<const security::Authorizer> shared_authorizer();

    server::Frontend& frontend_;
    const broker::Services& services_;
    Runtime& runtime_;
    const bool has_listener_;
    Store& store_;
    ChangeQueue& changes_;
    std::optional<ApiOptions> options_;
    SchemaCache cache_;
    /// A shard has one call with the cache on a worker and one without, so lists do not wait for a long parse.
    Budget cache_lock_;
    Budget list_lock_;
    std::shared_ptr<const security::Authorizer> authorizer_;
    decltype(metadata::MetadataImage::acls) copied_acls_;
};

}  // namespace ottla::registry
