// SPDX-License-Identifier: Apache-2.0
// The backup feature: keeps in the remote store what `ottla restore` needs besides the segments (docs/adr/0202).
// It derives everything from the cluster's state, may lag, and is never read by a request.
//
//   copy_rounds, *_copier, uploader    each broker stores the partitions that it leads, and reports them
//   point_writer, collector            one broker merges the reports into restore points, and expires those
//   ownership, clone_guard             whether this process may write to the store, and delete there
//   wake_signal                        whether the brokers have to list the store often
#pragma once

#include <memory>

#include "contracts/purge_progress.h"
#include "contracts/remote_logs.h"
#include "shard/feature.h"

namespace ottla::backup {

struct BackupFeature {
    std::unique_ptr<broker::Feature> feature;
    broker::PurgeProgress& purges;
};

/// Only for a node with a remote store.
BackupFeature make_backup(const broker::Services& services, broker::RemoteLogs& remote_logs);

}  // namespace ottla::backup
