// SPDX-License-Identifier: Apache-2.0
// What the file system of a descriptor is known to do. Every shortcut around a plain read, write or fdatasync is
// taken only on a file system that is listed here. The others accept the same calls and report success, but a FUSE
// server, for example, is never told of RWF_DSYNC, sync_file_range or syncfs.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace ottla::io {

struct FileSystemTraits {
    /// The file system keeps its pages and their write errors itself, and writes them itself. So cachestat,
    /// sync_file_range, syncfs and RWF_DSYNC do what they promise.
    bool is_native = false;
    /// The pages belong to a file of another file system, which only mmap and fdatasync reach.
    bool is_overlay = false;
    /// A direct write takes pages out of the cache even if a socket refers to them.
    bool can_replace_pages = false;
};

/// Nothing is known of a file system that cannot be asked for its type.
FileSystemTraits file_system_traits(int descriptor);

/// Those of `paths` whose files take memory, with the size of their file system, or 0 if it has no limit.
/// A directory that is still to be made counts like the nearest one above it.
std::map<std::string, uint64_t> directories_in_memory(const std::vector<std::string>& paths);

}  // namespace ottla::io
