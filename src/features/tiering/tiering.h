// SPDX-License-Identifier: Apache-2.0
// Tiered storage (KIP-405, docs/adr/0160). Only a node with a remote store has this feature.
//
//   state/   the pure core: remote segments, and what to copy and delete
//   write/   uploads and retention
//   read/    fetches, searches, and followers that start behind the remote part
#pragma once

#include <memory>

#include "contracts/remote_logs.h"
#include "shard/feature.h"

namespace ottla::tiering {

struct TieringFeature {
    std::unique_ptr<broker::Feature> feature;
    broker::RemoteLogs& logs;
};

TieringFeature make_tiering(const broker::Services& services);

}  // namespace ottla::tiering
