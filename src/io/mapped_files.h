// SPDX-License-Identifier: Apache-2.0
// MappedFiles: the files of a process that responses refer to instead of holding a copy (File::map_cached).
// Each has one descriptor of its own, from a budget, until its last range is sent or dropped.
//
// Invariant: a peer receives the bytes that were mapped, or its connection fails. A truncation threatens that
// in two ways. Ranges that are not sent yet would show what is written there next, so they are revoked. And
// sockets refer to pages of the cache until the peer has them, so the page at the cut, which the kernel would
// overwrite in place, is first replaced in the cache. Any thread may use it.
#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "io/descriptor_budget.h"
#include "ottla/buffer.h"

namespace ottla::io {

using FileIdentity = std::pair<dev_t, ino_t>;

struct MappedFile;

class MappedFiles : public std::enable_shared_from_this<MappedFiles> {
public:
    explicit MappedFiles(size_t max_files)
        : budget_(std::make_shared<DescriptorBudget>(max_files)) {}

    /// Nothing if the budget, the kernel or the file system does not allow it.
    std::optional<Buffer> map(int descriptor,
                              FileIdentity identity,
                              uint64_t position,
                              size_t length);
    /// Before the file is truncated to `size`. Blocks. Returns 0, or the errno of a disk that has failed.
    int prepare_truncation(int descriptor, FileIdentity identity, uint64_t size);

private:
    friend struct MappedFile;

    std::shared_ptr<MappedFile> find(FileIdentity identity);

    const std::shared_ptr<DescriptorBudget> budget_;
    std::mutex mutex_;
    std::map<FileIdentity, std::weak_ptr<MappedFile>> files_;
};

[[nodiscard]] bool is_mapped(const Buffer& piece);
/// Like send(2), for `size` bytes of a mapped piece from `skip` on. ESTALE if the file was truncated.
ssize_t send_mapped(int socket, const Buffer& piece, size_t skip, size_t size);

}  // namespace ottla::io
