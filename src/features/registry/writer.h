// SPDX-License-Identifier: Apache-2.0
// Writer: decides and appends the registry's changes on the leader of `_schemas-0`. Changes that arrive together share a commit.
//
// Invariants: records are appended only in the leader epoch that the sender named, and only at the offset up to which the
// decision has seen the log. No response is returned before the records are committed.
#pragma once

#include <vector>

#include "features/registry/api/api.h"
#include "features/registry/external_registry.h"
#include "features/registry/forwarding.h"
#include "features/registry/store.h"

namespace ottla::registry {

/// Marks the calls of a mirror. No HTTP method has a space.
inline constexpr std::string_view kMirrorMethodPrefix = "MIRROR ";

ApiOptions api_options(const broker::Services& services);

class Writer final : public broker::Sharded {
public:
    Writer(const broker::Services& services, Store& store, ExternalRegistry& external);

    /// On any shard. It may take only the first calls, and responds to those. After network_exception the records may
    /// still be committed. After any other error, none was appended.
    Task<Result<Responses>> write(const Changes& changes);

private:
    Task<Result<Responses>> write_in_order(const Changes& changes);
    Task<Result<Responses>> decide_and_append(const Changes& changes);
    /// On the shard of the partition.
    Task<Status> append(const Snapshot& seen,
                        LeaderEpoch epoch,
                        const std::vector<Buffer>& batches);

    const broker::Services& services_;
    Store& store_;
    ExternalRegistry& external_;
    Budget lock_;
    SchemaCache cache_;
};

}  // namespace ottla::registry
