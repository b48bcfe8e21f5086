// SPDX-License-Identifier: Apache-2.0
// Ownership: whether the configured store is this cluster's, and allows what it needs. One on the first
// shard serves the node.
//
// Invariant: a cluster claims a store once. A place without its objects, or a copy of its
// store, is a wrong setting or a missing mount until the operator says otherwise.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "contracts/remote_logs.h"
#include "metadata/image.h"
#include "ottla/sync.h"
#include "remote/backup/backup_store.h"
#include "shard/services.h"

namespace ottla::backup {

/// How many live brokers with a lower id can write restore points. The first acts for the cluster, and the
/// others one after another if it does not. Two at once do no harm.
int64_t broker_rank(const metadata::MetadataImage& image, BrokerId broker);

class Ownership {
public:
    Ownership(const broker::Services& services,
              remote::BackupStore& store,
              broker::RemoteLogs& logs);

    /// No write or deletion follows an older check than this.
    static constexpr Duration kMaxAge = std::chrono::seconds(10);

    /// The generation to write with, as of at most `max_age` ago. would_block: the cluster is still starting,
    /// or is a rehearsal.
    Task<Result<uint32_t>> check(Duration max_age = kMaxAge);
    /// Also writes, reads and deletes an object, unless that has succeeded within `interval`.
    Task<Status> probe(Duration interval);
    /// The store has passed the checks that the object `ottla-store` overrides.
    [[nodiscard]] bool is_identified() const { return is_identified_; }

private:
    Task<Result<uint32_t>> read_or_claim();
    Task<Status> try_permissions();
    /// From a provisional restore (restore_progress.h). would_block if it has.
    Task<Status> take_back(Uuid id);
    Task<Result<remote::StoreOwner>> claim(Uuid id);
    Task<Result<std::optional<remote::StoreOwner>>> owner_of_backup(Uuid id);
    Task<Status> check_identity(bool has_backup);
    Task<Status> check_location(uint32_t generation);
    /// Succeeds if the operator has chosen this store all the same.
    Task<Status> refuse(std::string mismatch);
    /// What the store lacks to be this cluster's; empty if nothing.
    Task<Result<std::string>> find_mismatch(broker::StoreUse use, bool has_backup);
    /// Then another cluster may have deleted a segment of that time.
    Task<Result<bool>> was_reclaimed_after(WallTime time);
    Task<Result<bool>> exists(std::string key);

    const broker::Services services_;
    remote::BackupStore& store_;
    broker::RemoteLogs& logs_;
    std::string location_ = "the remote store";
    bool is_folder_ = false;
    Result<uint32_t> result_;
    std::optional<Instant> checked_at_;
    Instant retry_at_;
    Backoff start_backoff_{store_.runtime(), kPeerBackoff};
    Backoff store_backoff_{store_.runtime(), kStoreBackoff};
    Status probed_;
    Instant next_probe_;
    Backoff probe_backoff_{store_.runtime(), kStoreBackoff};
    std::optional<Instant> unidentified_since_;
    bool is_identified_ = false;
    bool is_checking_ = false;
    Event checked_;
};

}  // namespace ottla::backup
