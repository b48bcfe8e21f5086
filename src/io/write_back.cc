// SPDX-License-Identifier: Apache-2.0
#include "io/write_back.h"

#include <fcntl.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>

#include "io/posix_error.h"

namespace ottla::io {
namespace {

/// f_type of statfs(2).
constexpr std::array<uint32_t, 5> kKeepNotes = {
    0xEF53,      // ext2, ext3, ext4
    0x58465342,  // xfs
    0x9123683E,  // btrfs
    0xF2F52010,  // f2fs
    0x01021994,  // tmpfs
};

bool keeps_notes(int descriptor) {
    struct statfs about{};
    if (::fstatfs(descriptor, &about) != 0) return false;
    return std::ranges::find(kKeepNotes, static_cast<uint32_t>(about.f_type)) != kKeepNotes.end();
}

}  // namespace

int write_back_error(int descriptor) {
    if (keeps_notes(descriptor)) {
        int asked = 0;
        do {
            asked = ::sync_file_range(descriptor, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE);
        } while (asked != 0 && errno == EINTR);
        if (asked == 0) return 0;
        if (!is_unsupported(errno)) return errno;
    }
    return ::fdatasync(descriptor) == 0 ? 0 : errno;
}

void start_write_back(int descriptor, uint64_t position, uint64_t length) {
    const auto page_bytes = static_cast<uint64_t>(::getpagesize());
    const uint64_t from = position / kWriteBackBytes * kWriteBackBytes;
    const uint64_t to = (position + length) / page_bytes * page_bytes;
    if (to < from + kWriteBackBytes) return;
    // With a WAIT flag, the call would take the file's error away from the sync.
    (void)::sync_file_range(descriptor, static_cast<off_t>(from), static_cast<off_t>(to - from),
                            SYNC_FILE_RANGE_WRITE);
}

}  // namespace ottla::io
