// SPDX-License-Identifier: Apache-2.0
// CachedPages: what the page cache has of one open file. A shard reads files only through this class.
//
// Invariant: `read` and `can_send` do not wait for the disk. RWF_NOWAIT alone does not ensure that:
//  - A read, mmap and sendfile update the file's access time, which waits for the journal of ext4 or XFS. So the
//    descriptor gets O_NOATIME. Only the file's owner may set that; the files of others are left to the I/O threads.
//  - On FUSE or NFS even fstat waits for the server, so those files are left to the I/O threads too.
//  - A read that misses starts the kernel's readahead on the spot (2 to 11 ms for 8 MiB, or longer if the disk's queue
//    is full). So the cache is asked first: cachestat(2) takes half a microsecond (Linux 6.5), and where it is
//    missing, forbidden or blind (overlayfs), mincore(2) takes 15 to 50.
//  - A read that hits continues an earlier readahead, so a file that a shard reads gets none.
// A read can still queue a request if its page is evicted after the question, or if it continues the readahead that
// another descriptor has begun.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "io/file_system_traits.h"

namespace ottla::io {

/// 4 KiB on x86-64, and 4, 16 or 64 KiB on arm64. The cache drops only whole pages. A block of btrfs can be as large,
/// and btrfs silently takes direct I/O for a part of one through the cache.
size_t page_size();

class CachedPages {
public:
    /// On an I/O thread. `descriptor` is not open for direct I/O, and outlives this object.
    CachedPages(int descriptor, FileSystemTraits traits);

    /// On an I/O thread. Is the whole range in memory, up to the end of the file? Nothing if that is unknown.
    [[nodiscard]] std::optional<bool> contain(uint64_t position, size_t length) const;
    /// On the shard. Whether the range is in memory, and sendfile may be used for it.
    [[nodiscard]] bool can_send(uint64_t position, size_t length) const;
    /// On the shard. Returns fewer bytes than `into` holds only at the end of the file. Nothing means that an I/O thread
    /// has to read, which also finds any error.
    [[nodiscard]] std::optional<size_t> read(uint64_t position, std::span<std::byte> into);

private:
    struct Range {
        /// Its length up to the end of the file.
        size_t length;
        bool is_cached;
    };

    [[nodiscard]] std::optional<Range> look_up(uint64_t position, size_t length) const;
    [[nodiscard]] std::optional<uint64_t> count_pages(uint64_t begin, uint64_t end) const;

    const int descriptor_;
    const FileSystemTraits traits_;
    /// The file system is local, and the descriptor updates no access time.
    const bool never_waits_;
    bool has_readahead_ = true;
};

}  // namespace ottla::io
