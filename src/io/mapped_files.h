// SPDX-License-Identifier: Apache-2.0
// MappedFiles: the ranges of files that responses refer to instead of holding a copy (File::map_cached). A file with
// ranges has one descriptor of its own, from a budget; without one, the caller copies.
//
// A range takes no memory mapping, of which a process has only vm.max_map_count. Its Buffer points into addresses that
// all ranges share, and that nothing can read. A range is sent once, from front to back.
//
// Invariants:
//   - A peer receives the bytes that were mapped, or its connection fails.
//   - No range keeps the blocks of a file that this process has unlinked, replaced or truncated. That operation copies
//     what is not sent yet. The response is already charged with those bytes (server/held_memory.h).
//   - What a socket has taken keeps its content, and no block of the disk. The socket refers to pages of the cache, so
//     the page at a cut, which the kernel would overwrite in place, is first replaced there.
//
// Any thread may use it. `map` and the release of a Buffer never wait for a disk.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/sendfile_stats.h"
#include "io/descriptor_budget.h"
#include "ottla/buffer.h"

namespace ottla::io {

using FileIdentity = std::pair<dev_t, ino_t>;

class MappedRange;

class MappedFiles : public std::enable_shared_from_this<MappedFiles> {
public:
    using Closer = std::function<void(dev_t, ChargedDescriptor)>;

    explicit MappedFiles(size_t max_files)
        : max_files_(max_files), budget_(std::make_shared<DescriptorBudget>(max_files)) {}
    MappedFiles(const MappedFiles&) = delete;
    MappedFiles& operator=(const MappedFiles&) = delete;
    ~MappedFiles();

    /// Takes the descriptor of a file whose last range was dropped unsent, because closing it may block. It is set
    /// while no shard runs.
    void set_closer(Closer closer) { closer_ = std::move(closer); }

    /// Nothing if the budget or the kernel does not allow it, or the file has lost its name.
    std::optional<Buffer> map(int descriptor,
                              FileIdentity identity,
                              uint64_t position,
                              size_t length);
    /// Replaces the ranges of a file that end beyond `size` by copies. Blocks.
    void copy_out(FileIdentity identity, uint64_t size = 0);
    /// Before the file is truncated to `size`. Blocks. Returns 0, or the errno of a disk that has failed.
    int prepare_truncation(int descriptor, FileIdentity identity, uint64_t size);
    [[nodiscard]] SendfileUsage usage();

private:
    friend class MappedRange;
    using Ranges = std::list<std::weak_ptr<MappedRange>>;
    struct OpenFile {
        ChargedDescriptor descriptor;
        /// Never empty.
        Ranges ranges;
    };

    // The caller holds `mutex_`. Both return null if they are refused.
    std::byte* addresses_for(size_t length);
    OpenFile* open_file(int descriptor, FileIdentity identity);
    /// Returns the descriptor of the file if that was its last range.
    std::optional<ChargedDescriptor> remove(FileIdentity identity, Ranges::iterator range);

    const size_t max_files_;
    const std::shared_ptr<DescriptorBudget> budget_;
    Closer closer_;
    std::atomic<uint64_t> copied_bytes_{0};
    std::mutex mutex_;
    std::map<FileIdentity, OpenFile> files_;
    /// Each is at least twice as large as the one before it.
    std::vector<std::span<std::byte>> addresses_;
    uint64_t refused_ranges_ = 0;
};

[[nodiscard]] bool is_mapped(const Buffer& piece);
/// Like send(2), for `size` bytes of a mapped piece from `skip` on. Blocks. ESTALE if the bytes are gone.
ssize_t send_mapped(int socket, const Buffer& piece, size_t skip, size_t size);

}  // namespace ottla::io
