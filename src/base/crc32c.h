// SPDX-License-Identifier: Apache-2.0
// CRC-32C (Castagnoli), the checksum of record batches, producer snapshots and journal groups.
//
// Extendable: crc32c(crc32c(0, a), b) == crc32c(0, ab), so a checksum over several pieces needs no
// copy. The implementation is chosen once per process by what the processor has: its CRC
// instructions (SSE4.2 or ARMv8) in three interleaved streams that a carry-less product joins
// (measured on x86-64: 30 GB/s at 16 KiB), one stream without that product, and slicing-by-8 tables
// (2.3 GB/s) everywhere else. All give the same numbers; tests hold them against each other.
// pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace ottla {

/// The checksum of what `previous` covered followed by `bytes`; start with 0.
uint32_t crc32c(uint32_t previous, std::span<const std::byte> bytes);

/// The checksum of a followed by b, from their checksums and the size of b. About 0.1 µs.
uint32_t crc32c_combine(uint32_t of_a, uint32_t of_b, uint32_t size_of_b);

/// The two implementations by name, for tests and benchmarks; everything else calls crc32c().
namespace crc32c_parts {
bool has_hardware();
uint32_t table(uint32_t previous, std::span<const std::byte> bytes);
/// The table's answer again on machines where has_hardware() is false.
uint32_t hardware(uint32_t previous, std::span<const std::byte> bytes);
}  // namespace crc32c_parts

}  // namespace ottla
