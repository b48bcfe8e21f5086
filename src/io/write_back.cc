// SPDX-License-Identifier: Apache-2.0
#include "io/write_back.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>

#include "io/file_system_traits.h"
#include "io/page_cache.h"
#include "io/posix_error.h"

namespace ottla::io {
namespace {

/// Returns 0 or an errno.
int sync_range(int descriptor, uint64_t from, uint64_t to, unsigned flags) {
    while (::sync_file_range(descriptor, static_cast<off_t>(from), static_cast<off_t>(to - from),
                             flags) != 0) {
        if (errno != EINTR) return errno;
    }
    return 0;
}

/// The next append changes the last page again, so that one is left to a later write-back.
uint64_t end_of_full_pages(uint64_t end) { return end / page_size() * page_size(); }

}  // namespace

int sync_data(int descriptor) {
    if (::fdatasync(descriptor) != 0) return errno;
    const bool has_failed = ::pwrite(descriptor, "", 0, 0) < 0 && (errno == EIO || errno == EROFS);
    return has_failed ? errno : 0;
}

bool is_shut_down(int descriptor) {
    char none = 0;
    // At an aligned position, btrfs would wait for the lock of a file that is open for direct I/O.
    return ::pread(descriptor, &none, 0, 1) < 0 && errno == EIO;
}

int write_back_error(int descriptor) {
    if (file_system_traits(descriptor).is_native) {
        const int error = sync_range(descriptor, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE);
        if (error == 0 || !is_unsupported(error)) return error;
    }
    return sync_data(descriptor);
}

void start_write_back(int descriptor, uint64_t position, uint64_t length) {
    const uint64_t from = position / kWriteBackBytes * kWriteBackBytes;
    const uint64_t to = end_of_full_pages(position + length);
    if (to < from + kWriteBackBytes) return;
    // With a WAIT flag, the call would take the file's error away from the sync.
    (void)sync_range(descriptor, from, to, SYNC_FILE_RANGE_WRITE);
}

int wait_for_write_back(int descriptor, uint64_t position, uint64_t length) {
    const int error = sync_range(descriptor, position / kWriteBackBytes * kWriteBackBytes,
                                 end_of_full_pages(position + length),
                                 SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
    return is_unsupported(error) ? 0 : error;
}

}  // namespace ottla::io
