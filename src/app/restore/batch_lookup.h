// SPDX-License-Identifier: Apache-2.0
// Finds one record batch in a remote segment through its offset index, with a few small reads. Two segments
// are of the same history if they have the same batch at an offset, since its header has its checksum.
#pragma once

#include <optional>

#include "remote/backup/backup_store.h"
#include "remote/format/segment_objects.h"

namespace ottla::app::restore {

/// The header of the first batch that ends after `offset`. Nothing if the segment is compressed or damaged.
Task<Result<std::optional<Buffer>>> batch_header_at(remote::BackupStore& store,
                                                    remote::SegmentKeys keys,
                                                    Offset segment_start,
                                                    Offset offset);

}  // namespace ottla::app::restore
