// SPDX-License-Identifier: Apache-2.0
// Decompresses the gzip that producers usually send with ISA-L (docs/adr/0375-gzip-with-isa-l.md).
//
// Invariant: whatever these functions accept, zlib accepts with the same output and the same end.
// Consumers use zlib, so a batch that only ISA-L can read would block them. The functions decline
// everything else, valid or not. The caller then discards the output and lets zlib decide. pure
#pragma once

#include <optional>
#include <span>

#include "records/bounded_output.h"

namespace ottla {

/// Reads the DEFLATE stream (RFC 1951) at the start of `packed` into `output`, which must be empty.
/// Returns the stream's size.
std::optional<size_t> fast_inflate(std::span<const std::byte> packed, BoundedOutput& output);

/// The same for a gzip member (RFC 1952).
std::optional<size_t> fast_gzip_member(std::span<const std::byte> packed, BoundedOutput& output);

}  // namespace ottla
