// SPDX-License-Identifier: Apache-2.0
// RemoteTier: what the partitions of a shard need of tiered storage (features/tiering).
//
// A partition never waits for the store itself, so an outage delays neither its other readers nor its shutdown. A call
// starts the work, and Partition::wake_remote_readers says when to call again.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/task.h"
#include "storage/read/log_slice.h"

namespace ottla::replication {

class Partition;

/// Of a partition that this broker leads, as of the last check.
struct RemoteUsage {
    uint64_t bytes = 0;
    uint64_t segments = 0;
    /// Closed segments that are due, but not uploaded yet.
    uint64_t pending_bytes = 0;
    uint64_t pending_segments = 0;
};

/// Empty until the search has ended. It ends early once the caller has dropped it.
using RemoteSearch = std::optional<Result<std::optional<storage::TimestampedOffset>>>;

class RemoteTier {
public:
    /// Records below the local start. would_block: they are being downloaded.
    virtual Result<storage::CommittedSlice> read(Partition& partition,
                                                 const storage::Wanted& wanted,
                                                 bool is_committed) = 0;
    /// remote.fetch.max.wait.ms.
    [[nodiscard]] virtual Duration max_fetch_wait() const = 0;
    /// The first record of the remote part whose timestamp is at least `at`.
    virtual std::shared_ptr<const RemoteSearch> search(Partition& partition, WallTime at) = 0;
    /// Those that overlap [from, to), from both tiers. It waits for the store, and the partition may be gone afterwards.
    virtual Task<Result<std::vector<storage::AbortedTransaction>>> aborted_transactions(
        Partition& partition, Offset from, Offset to) = 0;
    /// Behind the last record that was uploaded; kNoOffset if there is none, or that is not known yet.
    [[nodiscard]] virtual Offset uploaded_end(Partition& partition) const = 0;
    /// The leader has the follower's next records only in the remote store: start the log behind them.
    virtual void skip_remote_part(Partition& partition) = 0;
    [[nodiscard]] virtual RemoteUsage usage(const Partition& partition) const = 0;
    /// What keeps failing on this shard, a sentence each.
    [[nodiscard]] virtual std::vector<std::string> problems() const = 0;

protected:
    ~RemoteTier() = default;
};

}  // namespace ottla::replication
