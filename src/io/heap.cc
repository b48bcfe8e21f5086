// SPDX-License-Identifier: Apache-2.0
#include "io/heap.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace ottla::io {

void configure_heap(uint64_t memory_limit, bool returns_large_blocks) {
    // Fast bins collect small freed blocks, and a later call merges them all at once. After a large
    // metadata change, that stops a thread for 100 ms.
    ::mallopt(M_MXFAST, 0);

    // Unless it is set, the threshold for mapped blocks grows to 32 MiB, and each arena keeps twice
    // that much free memory at its end, which trim_heap does not reach.
    constexpr uint64_t kMinThreshold = 128UZ * 1024;
    constexpr uint64_t kMaxThreshold = 32UZ * 1024 * 1024;
    const uint64_t threshold = std::max(memory_limit / 256, kMinThreshold);
    if (returns_large_blocks) {
        ::mallopt(M_MMAP_THRESHOLD, static_cast<int>(kMinThreshold));
    } else if (threshold < kMaxThreshold) {
        ::mallopt(M_MMAP_THRESHOLD, static_cast<int>(threshold));
        ::mallopt(M_TRIM_THRESHOLD, static_cast<int>(2 * threshold));
    }
}

void keep_freed_memory() {
    ::mallopt(M_MMAP_THRESHOLD, 32 << 20);
    ::mallopt(M_TRIM_THRESHOLD, 128 << 20);
}

uint64_t anonymous_memory() {
    uint64_t mapped = 0;
    uint64_t resident = 0;
    uint64_t of_files = 0;
    if (!(std::ifstream("/proc/self/statm") >> mapped >> resident >> of_files)) return 0;
    return (resident - of_files) * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
}

void trim_heap() { ::malloc_trim(0); }

bool TrimPolicy::is_due(uint64_t resident) {
    lowest_ = std::min(lowest_, resident);
    return resident > limit_ / 2 && resident - lowest_ > limit_ / 32;
}

}  // namespace ottla::io
