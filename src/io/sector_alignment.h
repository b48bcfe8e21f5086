// SPDX-License-Identifier: Apache-2.0
// Direct writes without a staging copy. The kernel takes a gathered direct write if each piece starts at a multiple
// of the sector size and is a multiple of it long. A batch whose address equals its file position modulo the sector
// size meets that, except in its first and last sector. So only those, and small or misplaced pieces, are copied.
#pragma once

#include <cstddef>
#include <optional>

#include "ottla/buffer.h"

namespace ottla::io {

/// The same bytes in pieces of whole, aligned sectors. `bytes` start at a sector of their file and end at one.
/// Nothing if more than `max_copied` bytes would have to be copied.
std::optional<Chain> align_to_sectors(const Chain& bytes, size_t max_copied);

}  // namespace ottla::io
