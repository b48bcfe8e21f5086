// SPDX-License-Identifier: Apache-2.0
// The backup feature: keeps in the remote store what `ottla restore` needs besides the segments (docs/adr/0161).
// It derives everything from the cluster's state, may lag, and is never read by a request.
#pragma once

#include <memory>

#include "contracts/remote_logs.h"
#include "shard/feature.h"

namespace ottla::backup {

/// Only for a node with a remote store.
std::unique_ptr<broker::Feature> make_backup(const broker::Services& services,
                                             broker::RemoteLogs& remote_logs);

}  // namespace ottla::backup
