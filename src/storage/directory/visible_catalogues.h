// SPDX-License-Identifier: Apache-2.0
// `ottla-catalogues`: the catalogues of a clean shutdown once more, for a copy of the directory. `cp -r DIR/*` leaves
// out the hidden files, and `cp -r DIR` loses the times that vouch for them. Without a catalogue, nothing would show
// that the copy lacks a segment.
//
//   checksums as in directory_sums.h | "\n" | the catalogues that they name, in their order | zeros
//
// The checksums also name Kafka's checkpoint files and its clean-shutdown file. The file is larger than the next guard, so
// its removal lets a node start on a disk that has filled up since.
//
// Invariants: the file counts only in a copy, beside exactly those files. A start removes it before a log changes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/segment/catalogue.h"
#include "storage/segment/directory_sync.h"

namespace ottla::storage {

inline constexpr std::string_view kVisibleCataloguesFile = "ottla-catalogues";

/// From the hidden catalogues, after the clean-shutdown file is written. A full disk gets none.
Task<Status> write_visible_catalogues(DirectorySync& syncs, std::string directory);
/// None if the file is missing or damaged, or if another program may have changed the logs since.
Task<Result<std::vector<Catalogue>>> read_visible_catalogues(FileSystem& files,
                                                             std::string directory,
                                                             Uuid directory_id);

}  // namespace ottla::storage
