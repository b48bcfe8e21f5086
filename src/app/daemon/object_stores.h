// SPDX-License-Identifier: Apache-2.0
// The remote store of a node's settings, on the real backend. Opening it does not contact it.
#pragma once

#include <memory>
#include <vector>

#include "io/backend.h"
#include "ottla/object_store.h"
#include "ottla/settings.h"

namespace ottla::app {

/// Destroy them before their backend.
using ObjectStores = std::vector<std::unique_ptr<ObjectStore>>;

/// One for each data shard, or none if tiered storage is off.
Result<ObjectStores> open_object_stores(io::Backend& backend, const Settings& settings);
/// The same, and none for a node that is only a controller.
Result<ObjectStores> open_broker_stores(io::Backend& backend, const Settings& settings);

}  // namespace ottla::app
