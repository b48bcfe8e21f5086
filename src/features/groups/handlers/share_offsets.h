// SPDX-License-Identifier: Apache-2.0
// How a handler changes the share state of a group.
#pragma once

#include "features/groups/handlers/apis.h"
#include "features/groups/share/state_change.h"

namespace ottla::server {

/// ShareStateDriver::apply on the shard of the group's coordinator.
Task<Result<coordinator::ShareStatePlan>> change_share_state(GroupContext context,
                                                             coordinator::ShareStateChange change);

}  // namespace ottla::server
