// SPDX-License-Identifier: Apache-2.0
// From a node's settings, the memory it has and its number of shards to what one shard's LogStore is
// told. pure
#pragma once

#include "config/node_facts.h"
#include "storage/segment/log_config.h"

namespace ottla::broker {

/// `settings`: those that act, which need not be the ones that `facts` was configured with.
storage::StorageSettings storage_settings(const Settings& settings, const NodeFacts& facts);

}  // namespace ottla::broker
