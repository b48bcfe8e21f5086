// SPDX-License-Identifier: Apache-2.0
#include "io/page_cache.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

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

bool is_local(FileSystemTraits traits) { return traits.is_native || traits.is_overlay; }

/// False if the file belongs to another user, and its mount keeps access times.
bool stop_access_times(int descriptor) {
    if (::fcntl(descriptor, F_SETFL, O_NOATIME) == 0) return true;
    struct statvfs mount{};
    return ::fstatvfs(descriptor, &mount) == 0 && (mount.f_flag & ST_NOATIME) != 0;
}

}  // namespace

size_t page_size() { return static_cast<size_t>(::getpagesize()); }

CachedPages::CachedPages(int descriptor, FileSystemTraits traits)
    : descriptor_(descriptor),
      traits_(traits),
      never_waits_(is_local(traits) && stop_access_times(descriptor)) {}

/// How many pages of the range are there; nothing where the kernel does not say.
std::optional<uint64_t> CachedPages::count_pages(uint64_t begin, uint64_t end) const {
    CacheRange range{begin, end - begin};
    CacheCounts counts{};
    if (traits_.is_native && ::syscall(kCachestat, descriptor_, &range, &counts, 0U) == 0) {
        return counts.cached;
    }
    // mmap would update the access time while it holds the lock of the address space, which the shards need too.
    if (is_local(traits_) && !never_waits_) return std::nullopt;
    const uint64_t pages = (end - begin) / page_size();
    // Never read through: only its page table is asked.
    void* mapped =
        ::mmap(nullptr, end - begin, PROT_READ, MAP_SHARED, descriptor_, static_cast<off_t>(begin));
    if (mapped == MAP_FAILED) return std::nullopt;
    std::vector<unsigned char> there(pages);
    const bool told = ::mincore(mapped, end - begin, there.data()) == 0;
    ::munmap(mapped, end - begin);
    if (!told) return std::nullopt;
    return static_cast<uint64_t>(
        std::ranges::count_if(there, [](unsigned char page) { return (page & 1U) != 0; }));
}

std::optional<CachedPages::Range> CachedPages::look_up(uint64_t position, size_t length) const {
    struct stat about{};
    if (::fstat(descriptor_, &about) != 0) return std::nullopt;
    const uint64_t end =
        std::min<uint64_t>(position + length, static_cast<uint64_t>(about.st_size));
    if (position >= end) return Range{.length = 0, .is_cached = true};
    const uint64_t page = page_size();
    const uint64_t begin = position / page * page;
    const uint64_t pages_end = (end + page - 1) / page * page;
    const auto pages = count_pages(begin, pages_end);
    if (!pages) return std::nullopt;
    return Range{.length = end - position, .is_cached = *pages == (pages_end - begin) / page};
}

std::optional<bool> CachedPages::contain(uint64_t position, size_t length) const {
    const std::optional<Range> range = look_up(position, length);
    if (!range) return std::nullopt;
    return range->is_cached;
}

bool CachedPages::can_send(uint64_t position, size_t length) const {
    return never_waits_ && traits_.can_replace_pages && contain(position, length) == true;
}

std::optional<size_t> CachedPages::read(uint64_t position, std::span<std::byte> into) {
    if (!never_waits_) return std::nullopt;
    const std::optional<Range> range = look_up(position, into.size());
    if (!range) return std::nullopt;
    if (std::exchange(has_readahead_, false)) ::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_RANDOM);
    if (!range->is_cached) return std::nullopt;
    const iovec vector{into.data(), range->length};
    const ssize_t count =
        ::preadv2(descriptor_, &vector, 1, static_cast<off_t>(position), RWF_NOWAIT);
    // Only the file's size tells where it ends: Linux 5.10 also returns 0 for a read that would wait (readv(2), BUGS).
    if (std::cmp_not_equal(count, range->length)) return std::nullopt;
    return range->length;
}

}  // namespace ottla::io
