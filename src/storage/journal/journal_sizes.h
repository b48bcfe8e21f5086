// SPDX-License-Identifier: Apache-2.0
// The size of a journal whose files take memory, as on a tmpfs. With enough memory it is like any other. Otherwise it
// goes round in three or four small files, and has no pending file and no shared commits. Checkpoints come more often
// then, which costs little where a sync does nothing.
// pure
#pragma once

#include <cstdint>
#include <string>

#include "storage/segment/log_config.h"

namespace ottla::storage {

/// What a journal takes at most if it is offered `offered_bytes`. That is more than the offer if the offer is below 1 MiB.
/// A batch that is larger than a quarter of a file may extend that file.
uint64_t journal_memory_bytes(uint64_t offered_bytes);

/// The settings of a shard as they apply to one of its log directories.
StorageSettings settings_of_directory(StorageSettings settings, const std::string& path);

}  // namespace ottla::storage
