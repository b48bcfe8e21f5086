// SPDX-License-Identifier: Apache-2.0
// SchemaImport: copies the schemas of a registry whose topic cannot be read, over its HTTP API, with
// their ids and version numbers. It deletes nothing permanently.
//
// Invariant: an id that names another schema here stops the import.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/json.h"
#include "client/mirrors.h"
#include "contracts/schema_registry.h"
#include "shard/services.h"

namespace ottla::mirroring {

class SchemaImport {
public:
    SchemaImport(const broker::Services& services,
                 broker::SchemaRegistry& registry,
                 std::string url,
                 const client::MirrorLogin& login);

    /// Whether both registries can be used. Changes nothing.
    Task<Status> check();
    /// Brings this cluster's registry up to date. Concurrent calls run one after the other.
    Task<Status> run();
    void stop();

private:
    enum class Side : uint8_t { source, local };
    struct Version {
        int64_t id = 0;
        uint32_t checksum = 0;
        bool is_live = false;
        /// The request that registers it; empty if it is known here.
        std::string body{};
    };
    /// By subject and number.
    using Versions = std::map<std::pair<std::string, int64_t>, Version>;

    Task<Result<std::string>> get(std::string target);
    Task<Result<std::string>> call_local(std::string method,
                                         std::string target,
                                         std::string body = {});
    Task<Status> list(Side side, bool with_deleted, Versions& into);
    Status take(const Json& entry, Side side, bool with_deleted, Versions& into);
    Task<Status> import_all();
    Task<Status> add_missing(const Versions& source);
    Task<Status> delete_softly(const Versions& source);

    const broker::Services& services_;
    broker::SchemaRegistry& registry_;
    std::string url_;
    const client::MirrorLogin& login_;
    /// What the local registry has. It is read again after an error.
    Versions known_;
    size_t page_size_ = 256;
    size_t listed_bytes_ = 0;
    Budget lock_;
    Event stopped_;
    bool is_stopped_ = false;
};

}  // namespace ottla::mirroring
