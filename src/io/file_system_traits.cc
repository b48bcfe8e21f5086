// SPDX-License-Identifier: Apache-2.0
#include "io/file_system_traits.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <cerrno>
#include <filesystem>

namespace ottla::io {

FileSystemTraits file_system_traits(int descriptor) {
    struct statfs about{};
    if (::fstatfs(descriptor, &about) != 0) return {};
    switch (static_cast<uint32_t>(about.f_type)) {
        case EXT4_SUPER_MAGIC:
        case XFS_SUPER_MAGIC: return {.is_native = true, .can_replace_pages = true};
        // It takes direct writes through the cache if it compresses them, and on newer kernels also for its checksums.
        case BTRFS_SUPER_MAGIC:
        case F2FS_SUPER_MAGIC:
        case TMPFS_MAGIC: return {.is_native = true};
        case OVERLAYFS_SUPER_MAGIC: return {.is_overlay = true, .can_replace_pages = true};
        default: return {};
    }
}

std::map<std::string, uint64_t> directories_in_memory(const std::vector<std::string>& paths) {
    std::map<std::string, uint64_t> found;
    for (const std::string& path : paths) {
        std::error_code ignored;
        std::filesystem::path existing = std::filesystem::absolute(path, ignored);
        struct statfs about{};
        while (::statfs(existing.c_str(), &about) != 0 && errno == ENOENT &&
               existing.has_relative_path())
            existing = existing.parent_path();
        const auto type = static_cast<uint32_t>(about.f_type);
        if (type == TMPFS_MAGIC || type == RAMFS_MAGIC)
            found[path] = about.f_blocks * static_cast<uint64_t>(about.f_bsize);
    }
    return found;
}

}  // namespace ottla::io
