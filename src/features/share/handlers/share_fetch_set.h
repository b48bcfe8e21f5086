// SPDX-License-Identifier: Apache-2.0
// ShareFetchSet: the partitions of one ShareFetch, for the fetch planner. It waits on all of their
// shards at once, and acquires on one after the other, because they share the request's max_records.
//
// Invariant: a fetch that has acquired a record does not wait any more, since the lock is running.
#pragma once

#include <span>

#include "features/share/delivery/shard_work.h"
#include "server/context.h"
#include "server/fetch_planner.h"

namespace ottla::share {

class SharePartitions;

class ShareFetchSet final : public broker::FetchSet {
public:
    /// Shards that are marked as ready are read before the first wait.
    ShareFetchSet(const server::Context& context,
                  SharePartitions& partitions,
                  std::span<ShardWork> shards,
                  FetchBudget budget)
        : context_(context),
          partitions_(partitions),
          shards_(shards),
          budget_(budget),
          returned_(context.runtime()) {}
    virtual ~ShareFetchSet() = default;

    [[nodiscard]] bool needs_read() const override;
    [[nodiscard]] size_t wanted_bytes(size_t max_bytes) const override;
    Task<> read(size_t max_bytes, bool may_exceed) override;
    [[nodiscard]] broker::FetchProgress progress() const override;
    Task<bool> park(size_t missing_bytes, Instant deadline) override;

private:
    Task<> park_on(ShardWork& work, size_t min_bytes, Instant deadline, uint64_t ticket);

    const server::Context& context_;
    SharePartitions& partitions_;
    const std::span<ShardWork> shards_;
    FetchBudget budget_;
    std::set<ShardIndex> parked_on_;
    Event returned_;
};

}  // namespace ottla::share
