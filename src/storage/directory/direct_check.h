// SPDX-License-Identifier: Apache-2.0
// The newest group of a journal may be intact although its direct writes are not: they were made at the same time,
// and nothing of the group was acknowledged before all were synced. In every earlier group they are durable.
#pragma once

#include <cstdint>
#include <string>

#include "ottla/file.h"
#include "ottla/test_faults.h"
#include "storage/journal/journal_format.h"
#include "storage/segment/directory_sync.h"

namespace ottla::storage {

enum class DirectWriteState : uint8_t {
    whole,
    /// The file is too short, or a sector has only zeros, as if the write had not reached it.
    torn,
    /// Every sector was written, and yet the checksum differs. So the records may have been acknowledged.
    corrupt,
};

/// Whether the segment at `path` has the bytes of the direct entry. If so, they are durable afterwards, since
/// records that a start has served must not vanish in a power cut. If the file was removed, the write counts
/// as whole, because it may have been acknowledged.
Task<Result<DirectWriteState>> verify_direct_write(DirectorySync& syncs,
                                                   std::string path,
                                                   JournalEntry entry,
                                                   TestFaults faults);

}  // namespace ottla::storage
