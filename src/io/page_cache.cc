// SPDX-License-Identifier: Apache-2.0
#include "io/page_cache.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "io/file_system_traits.h"

namespace ottla::io {
namespace {

constexpr long kCachestat = 451;  // On every architecture; headers before Linux 6.5 lack it.

struct CacheRange {
    uint64_t offset;
    uint64_t length;
};
struct CacheCounts {
    uint64_t cached;
    uint64_t dirty;
    uint64_t writeback;
    uint64_t evicted;
    uint64_t recently_evicted;
};

/// Up to 64 KiB on arm64.
uint64_t page_size() { return static_cast<uint64_t>(::getpagesize()); }

/// How many pages of the range are there; nothing where the kernel does not say.
std::optional<uint64_t> count_pages(int descriptor,
                                    uint64_t begin,
                                    uint64_t end,
                                    CacheQuestion how) {
    CacheRange range{begin, end - begin};
    CacheCounts counts{};
    const bool first = how == CacheQuestion::cachestat_or_mincore;
    if (first && ::syscall(kCachestat, descriptor, &range, &counts, 0U) == 0 &&
        (counts.cached != 0 || file_system_traits(descriptor).is_native)) {
        return counts.cached;
    }
    const uint64_t pages = (end - begin) / page_size();
    // Never read through: only its page table is asked.
    void* mapped =
        ::mmap(nullptr, end - begin, PROT_READ, MAP_SHARED, descriptor, static_cast<off_t>(begin));
    if (mapped == MAP_FAILED) return std::nullopt;
    std::vector<unsigned char> there(pages);
    const bool told = ::mincore(mapped, end - begin, there.data()) == 0;
    ::munmap(mapped, end - begin);
    if (!told) return std::nullopt;
    return static_cast<uint64_t>(
        std::ranges::count_if(there, [](unsigned char page) { return (page & 1U) != 0; }));
}

}  // namespace

std::optional<bool> is_cached(int descriptor, uint64_t position, size_t length, CacheQuestion how) {
    struct stat about{};
    if (::fstat(descriptor, &about) != 0) return std::nullopt;
    const uint64_t end =
        std::min<uint64_t>(position + length, static_cast<uint64_t>(about.st_size));
    if (position >= end) return true;
    const uint64_t page = page_size();
    const uint64_t begin = position / page * page;
    const uint64_t pages_end = (end + page - 1) / page * page;
    const auto pages = count_pages(descriptor, begin, pages_end, how);
    if (!pages) return std::nullopt;
    return *pages == (pages_end - begin) / page;
}

}  // namespace ottla::io
