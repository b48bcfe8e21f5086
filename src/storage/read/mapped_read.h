// SPDX-License-Identifier: Apache-2.0
// Reads that touch no record: the result maps the segment file, and the socket takes it from the page cache with
// sendfile (docs/adr/0043). The offset index and a few batch headers say where the wanted batches begin and end.
//
// Invariant: only trusted bytes (segment/trusted_bytes.h) that are cached and synced are mapped. Until their sync, a
// failed write-back may have lost them, and an evicted page then comes back with other content. In every other case
// there is no result, and the caller makes a ColdRead, which verifies.
#pragma once

#include <optional>

#include "storage/read/read_context.h"

namespace ottla::storage {

/// The batches that a ColdRead would return, or the first of them if they have send_file_min_bytes.
Task<std::optional<LogSlice>> read_mapped(const ReadContext& log, Wanted wanted);

}  // namespace ottla::storage
