// SPDX-License-Identifier: Apache-2.0
// Writes the batches of one log from journal memory to their segment files, as FlushState plans it.
//
// They go through the page cache, where they stay for readers (docs/adr/0050).
#pragma once

#include "storage/state/log_state.h"

namespace ottla::storage {

/// One write. The caller holds the lane, and FlushState::has_work is true.
Task<Status> flush_piece(LogState& log);

}  // namespace ottla::storage
