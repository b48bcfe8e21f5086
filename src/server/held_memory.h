// SPDX-License-Identifier: Apache-2.0
// The memory that a response keeps alive. Its pieces are slices of larger blocks, such as journal chunks and
// read buffers, and each block lives as long as any slice of it. pure
#pragma once

#include <cstddef>

#include "ottla/buffer.h"

namespace ottla::server {

/// The capacities of the distinct blocks of `chain`, but at least its size. If that is more than `max_unused`
/// above its size, pieces that use less than a third of their block are first replaced by copies.
size_t limit_held_memory(Chain& chain, size_t max_unused);

}  // namespace ottla::server
