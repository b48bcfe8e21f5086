// SPDX-License-Identifier: Apache-2.0
// SchemaImport: copies the schemas of a registry whose topic cannot be read, over its HTTP API, with
// their ids, version numbers and rules, and the configs and modes of the registry, its contexts and
// its subjects. It deletes no schema permanently.
//
// Invariant: an id that names another schema here stops the import. A schema that this registry cannot
// hold is a difference, and keeps out only those that refer to it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/json.h"
#include "contracts/schema_registry.h"
#include "features/mirroring/findings/sync_state.h"
#include "features/mirroring/sync/source_registry.h"

namespace ottla::mirroring {

class SchemaImport {
public:
    /// Each subject costs two requests for its config and mode, so a run reads only some, in turn.
    enum class Extent : uint8_t { some_subjects, everything };

    SchemaImport(const broker::Services& services,
                 broker::SchemaRegistry& registry,
                 const std::string& url,
                 const Source& source);

    /// Whether both registries can be used. Changes nothing.
    Task<Status> check();
    /// Brings this cluster's registry up to date. Concurrent calls run one after the other.
    Task<Status> run(Extent extent = Extent::some_subjects);
    /// What the source has and this registry does not, as far as it has been read.
    [[nodiscard]] std::vector<Difference> differences() const;
    void stop() { source_.stop(); }

private:
    enum class Side : uint8_t { source, local };
    struct Version {
        int64_t id = 0;
        uint32_t checksum = 0;
        bool is_live = false;
        bool has_rules = false;
        /// The request that registers it; empty if it is known here.
        std::string body{};
    };
    /// By subject and number.
    using Versions = std::map<std::pair<std::string, int64_t>, Version>;

    Task<Result<std::string>> call_local(std::string method,
                                         std::string target,
                                         std::string body = {});
    Task<Status> list(Side side, const std::string& context, bool with_deleted, Versions& into);
    Task<Status> list_all(Side side, Versions& into);
    /// Without the default one, each as the prefix of its subjects.
    Task<Result<std::vector<std::string>>> contexts(Side side);
    Task<Status> copy_options(const Versions& source, Extent extent);
    /// `path`: /config or /mode, with or without a subject.
    Task<Status> copy_option(std::string path);
    Status take(const Json& entry, Side side, bool with_deleted, Versions& into);
    Task<Status> import_all(Extent extent);
    Task<Status> add_missing(const Versions& source);
    Task<Status> delete_softly(const Versions& source);

    const broker::Services& services_;
    broker::SchemaRegistry& registry_;
    SourceRegistry source_;
    /// What the local registry has. It is read again after an error.
    Versions known_;
    /// The configs and modes that were copied, by path. One that the source lacks has no entry.
    std::map<std::string, std::string> options_;
    std::string last_subject_;
    /// By what it is about.
    std::map<std::string, Difference> differences_;
    size_t page_size_ = 256;
    size_t listed_bytes_ = 0;
    Budget lock_;
};

}  // namespace ottla::mirroring
