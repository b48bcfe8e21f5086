// SPDX-License-Identifier: Apache-2.0
// Makes the files of a log that differ from its record cover all offsets from its start to its end again.
//
// Invariant: it removes no valid batch, and a load after a crash at any point comes to the same result.
#pragma once

#include <vector>

#include "storage/load/folder_listing.h"
#include "storage/load/loading_log.h"

namespace ottla::storage {

/// The leader epochs of `log` are loaded, and its segments are not. Updates `found` and `listing`.
Task<Result<std::vector<Gap>>> fill_gaps(LoadingLog& log, FoundLog& found, FolderListing& listing);

}  // namespace ottla::storage
