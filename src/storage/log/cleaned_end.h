// SPDX-License-Identifier: Apache-2.0
// How far compaction has got in a log, for readers that keep offsets in memory and have to learn when records
// at those offsets may be gone. It changes at the end of a cleaning.
#pragma once

#include "storage/log/log.h"
#include "storage/log/log_instance.h"

namespace ottla::storage {

/// Records that a later one of their key has replaced are removed below it. kNoOffset before the first cleaning.
inline Offset cleaned_end(Log& log) { return log.instance().state().cleaned_end(); }

}  // namespace ottla::storage
