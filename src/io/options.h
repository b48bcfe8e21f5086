// SPDX-License-Identifier: Apache-2.0
// What the broker's settings choose about sockets and files (BackendOptions).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace ottla::io {

/// Sizes for SO_SNDBUF and SO_RCVBUF. Without one, the kernel adapts the buffer to the connection.
struct SocketBuffers {
    std::optional<int> accepted_send;
    std::optional<int> accepted_receive;
    std::optional<int> outgoing_receive;
};

struct FileSystemOptions {
    /// Shards submit their synced writes themselves, if the kernel allows it.
    bool uses_io_uring = true;
    /// Large reads get huge pages, which costs memory and saves CPU time.
    bool uses_huge_pages = false;
    /// See commit_priority.h.
    bool reads_yield_to_commits = true;
    /// Descriptors of the process: for open files, and for those that responses are sent from.
    size_t max_open_files = SIZE_MAX;
    size_t max_mapped_files = 1024;
};

}  // namespace ottla::io
