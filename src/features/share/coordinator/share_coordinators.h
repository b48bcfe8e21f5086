// SPDX-License-Identifier: Apache-2.0
// ShareCoordinators: the share coordinators of one shard, and the pruning of their logs.
#pragma once

#include "coordinator/coordinators.h"
#include "features/share/state/stored_state.h"
#include "server/api_table.h"

namespace ottla::share {

class ShareCoordinators final : public broker::Coordinators {
public:
    explicit ShareCoordinators(const broker::Services& services);

    struct Location {
        /// Of __share_group_state.
        PartitionKey partition;
        BrokerId leader;
    };
    /// Nothing while the topic does not exist.
    [[nodiscard]] std::optional<Location> locate(const ShareKey& key) const;
    /// On whichever shard of this node coordinates the key. Errors are those of the wire.
    Task<Result<StoredState>> serve(StateRequest request);

private:
    std::unique_ptr<coordinator::Machine> make_machine() override;
    [[nodiscard]] Duration commit_timeout() const override;
    [[nodiscard]] int64_t codec_id() const override;
    void started(One& one) override { runtime().spawn(prune_periodically(one)); }

    Task<Result<Result<StoredState>>> serve_here(PartitionKey partition,
                                                 const StateRequest& request);
    Task<> prune_periodically(One& one);
    Task<Status> prune(One& one);

    const broker::Services& services_;
};

/// The five APIs that other brokers call.
std::span<const server::ApiHandler> share_state_apis();

}  // namespace ottla::share
