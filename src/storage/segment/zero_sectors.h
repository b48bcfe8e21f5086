// SPDX-License-Identifier: Apache-2.0
// A sector at the end of a file that a torn write has not reached reads as zeros.
// pure
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

namespace ottla::storage {

/// `bytes` begin at `position` of their file, so the first and the last sector may be there only in part.
inline bool has_sector_of_zeros(std::span<const std::byte> bytes, uint64_t position) {
    constexpr size_t kSectorBytes = 512;
    for (size_t size = kSectorBytes - position % kSectorBytes; !bytes.empty();
         size = kSectorBytes) {
        const auto sector = bytes.first(std::min(size, bytes.size()));
        if (std::ranges::all_of(sector, [](std::byte one) { return one == std::byte{0}; }))
            return true;
        bytes = bytes.subspan(sector.size());
    }
    return false;
}

}  // namespace ottla::storage
