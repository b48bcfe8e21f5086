// SPDX-License-Identifier: Apache-2.0
// Hints that load memory into the processor's cache. With hundreds of busy partitions, an append spends
// most of its time waiting for their state; hints for several partitions let those waits overlap.
// pure
#pragma once

#include <cstddef>

namespace ottla {

/// The memory is not accessed, so it need not hold objects.
inline void prefetch_bytes(const void* begin, size_t size) {
    constexpr size_t kCacheLineBytes = 64;
    for (size_t at = 0; at < size; at += kCacheLineBytes) {
        __builtin_prefetch(static_cast<const std::byte*>(begin) + at);
    }
}

template <class T>
void prefetch(const T& object) {
    prefetch_bytes(&object, sizeof(T));
}

}  // namespace ottla
