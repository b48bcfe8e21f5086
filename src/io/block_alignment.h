// SPDX-License-Identifier: Apache-2.0
// Direct writes without a staging copy. A batch whose address equals its file position modulo the block size
// (kDirectAlignment) is written from where it lies. Only its first and last block, and small or misplaced pieces,
// are copied.
//
// The kernel would also take pieces of whole sectors. But a virtual disk may write each piece on its own, and one
// that ends inside a block then costs several times as much as the whole write (docs/adr/0050).
#pragma once

#include <cstddef>
#include <optional>

#include "ottla/buffer.h"

namespace ottla::io {

/// The same bytes in pieces of whole, aligned blocks. `bytes` start at a block of their file and end at one.
/// Nothing if more than `max_copied` bytes would have to be copied.
std::optional<Chain> align_to_blocks(const Chain& bytes, size_t max_copied);

}  // namespace ottla::io
