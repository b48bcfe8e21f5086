// SPDX-License-Identifier: Apache-2.0
// Reads the backup in a remote store into a plan, and checks that the objects of its segments exist. It writes nothing.
#pragma once

#include <string>

#include "app/restore/restore_context.h"
#include "app/restore/restore_plan.h"

namespace ottla::app::restore {

/// `password`: ottla.backup.key, or empty. The plan still needs its brokers and `finish_plan`.
Task<Result<RestorePlan>> read_backup(RestoreContext& context, std::string password);

}  // namespace ottla::app::restore
