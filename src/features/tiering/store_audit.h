// SPDX-License-Identifier: Apache-2.0
// Notices remote segments that have vanished from the store, before a consumer or a restore
// needs them. It lists one led partition at a time, so its requests do not grow with the partitions.
#pragma once

#include "features/tiering/context.h"

namespace ottla::tiering {

/// Runs until the shard stops. It stays at a partition until that is repaired.
Task<> audit_store(const TieringContext& context);

}  // namespace ottla::tiering
