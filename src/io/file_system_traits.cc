// SPDX-License-Identifier: Apache-2.0
#include "io/file_system_traits.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <cstdint>

namespace ottla::io {

FileSystemTraits file_system_traits(int descriptor) {
    struct statfs about{};
    if (::fstatfs(descriptor, &about) != 0) return {};
    switch (static_cast<uint32_t>(about.f_type)) {
        case EXT4_SUPER_MAGIC:
        case XFS_SUPER_MAGIC:
        case BTRFS_SUPER_MAGIC: return {.is_native = true, .can_replace_pages = true};
        case F2FS_SUPER_MAGIC:
        case TMPFS_MAGIC: return {.is_native = true};
        case OVERLAYFS_SUPER_MAGIC: return {.is_overlay = true, .can_replace_pages = true};
        default: return {};
    }
}

}  // namespace ottla::io
