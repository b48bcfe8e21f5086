// SPDX-License-Identifier: Apache-2.0
// How the store changes its owner: to a restore, and back to a cluster that has lost it by mistake.
//
// Invariant: unless it is forced, the store is not taken from a cluster with a broker that responds.
#pragma once

#include <cstdint>

#include "app/restore/restore_node.h"
#include "remote/backup/packs.h"

namespace ottla::app::restore {

/// The part of one node in a restore that is no rehearsal.
class StoreTakeover {
public:
    StoreTakeover(Ports ports,
                  RestoreContext& context,
                  const broker::NodeFacts& node,
                  const RestoreOptions& options,
                  const RestorePlan& plan)
        : ports_(ports),
          context_(context),
          store_(context.store()),
          node_(node),
          options_(options),
          plan_(plan) {}

    /// Before the node's directories are written. From here on the old cluster writes and deletes nothing.
    Task<Status> begin();
    /// Before they are committed. Fails if the store has another owner by now.
    Task<Status> finish();

private:
    Task<Result<uint32_t>> take_ownership();
    Task<Status> check_is_down(const metadata::Broker& broker);
    Task<Status> check_first_voter();
    Task<Status> write_first_report();
    Task<Status> list_joined_tail(const RestoredPartition& partition,
                                  remote::LogTail& tail,
                                  remote::PackWriter& packs);
    Task<Status> add_later_commits(const RestoredPartition& partition,
                                   remote::PartitionBackup& backup,
                                   remote::PackWriter& packs);

    const Ports ports_;
    RestoreContext& context_;
    remote::BackupStore& store_;
    const broker::NodeFacts& node_;
    const RestoreOptions& options_;
    const RestorePlan& plan_;
    remote::StoreOwner owner_;
};

/// Gives the store back to the cluster whose metadata `node` has. Returns false if that has it already.
Task<Result<bool>> reclaim_store(Ports ports,
                                 RestoreContext& context,
                                 const broker::NodeFacts& node,
                                 bool is_forced);

}  // namespace ottla::app::restore
