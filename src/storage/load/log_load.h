// SPDX-License-Identifier: Apache-2.0
// How a log comes back at a start. Its folder is listed and compared with its catalogue entry (load_plan.h). It is
// then loaded from that entry without opening a file (log_catalogue.cc), or from its files (log_load.cc). Afterwards
// everything it has is in files, and its ends, epochs and producers are what their batches say.
#pragma once

#include <memory>
#include <vector>

#include "ottla/task.h"
#include "storage/load/found_log.h"
#include "storage/log/log_instance.h"

namespace ottla::storage {

/// Nobody uses the log yet. Its remote part is dropped only if it has its topic's config, and that has tiering off.
Task<Status> load_log(LogInstance& instance, FoundLog found, bool has_topic_config);

}  // namespace ottla::storage
