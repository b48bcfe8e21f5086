// SPDX-License-Identifier: Apache-2.0
// Ownership: whether this cluster may write to the remote store. It claims a store that has no owner. The check also
// shows a wrong bucket or key before anything depends on the store. One on the first shard serves the node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "metadata/image.h"
#include "ottla/sync.h"
#include "remote/backup/backup_store.h"
#include "shard/services.h"

namespace ottla::backup {

/// The broker that acts for the cluster. Two at once do no harm.
bool is_first_broker(const metadata::MetadataImage& image, BrokerId broker);

class Ownership {
public:
    class History {
    public:
        /// Whether this node's replicas of `__remote_log_metadata` have a record. would_block while they open.
        virtual Task<Result<bool>> has_remote_metadata() = 0;

    protected:
        ~History() = default;
    };

    Ownership(const broker::Services& services, remote::BackupStore& store, History& history);

    /// The generation to write with. Results are cached briefly. would_block: the cluster is still starting.
    Task<Result<uint32_t>> check();

private:
    Task<Result<uint32_t>> read_or_claim();
    Task<Status> check_folder_is_mounted();

    const broker::Services services_;
    remote::BackupStore& store_;
    History& history_;
    std::string location_ = "the remote store";
    bool is_folder_ = false;
    Result<uint32_t> result_;
    Instant valid_until_;
    std::optional<Instant> unclaimed_since_;
    bool is_checking_ = false;
    Event checked_;
};

}  // namespace ottla::backup
