// SPDX-License-Identifier: Apache-2.0
// Whether a file's bytes reached the disk when somebody else had them written: File::check after a
// syncfs. fdatasync would tell too, but on a file that has nothing to be written it sends an empty command
// to the disk all the same, that its cache be emptied (ext4, xfs): 0.1 to 4 ms each, for thousands of files.
// sync_file_range(SYNC_FILE_RANGE_WAIT_BEFORE) only waits for writes under way, of which there are none, and
// reports what the kernel noted about this file (errseq_t) since the descriptor was opened or last told: 1 us.
// A file system that lies over another one (overlayfs, FUSE) has notes of its own, which say nothing: only
// those that are known to keep them are asked like that, for all others it is fdatasync.
#pragma once

#include <cstdint>

namespace ottla::io {

/// fdatasync; returns 0 or an errno. If ext4 shuts down after that call has written the data, but before it waits for
/// the file system's journal, the call succeeds although the data is lost. So the sync counts only if the file system
/// still accepts an empty write afterwards.
int sync_data(int descriptor);

/// The same check for a write that synced itself. It uses an empty read, which does not block a shard.
bool is_shut_down(int descriptor);

/// 0, or the errno of a write that failed and that nobody was told about yet.
int write_back_error(int descriptor);

inline constexpr uint64_t kWriteBackBytes = 64ULL * 1024;

/// Call it after a buffered append. Each time the file passes a multiple of kWriteBackBytes, the kernel starts to
/// write its full pages, so that commits do not wait behind all of them at the next sync (docs/adr/0050). This waits
/// for nothing and makes nothing durable. Errors are reported by that sync.
void start_write_back(int descriptor, uint64_t position, uint64_t length);

/// From this size on, an append waits for its write-back.
inline constexpr uint64_t kPacedWriteBytes = 2 * kWriteBackBytes;

/// Writes the full pages of an append of at least kPacedWriteBytes, and waits for the device. So the threads that write
/// bound both the dirty pages and the queue in front of a commit. This makes nothing durable. Returns 0, or the errno
/// of any write of this file that has failed. The kernel does not report that error to this descriptor again.
int wait_for_write_back(int descriptor, uint64_t position, uint64_t length);

}  // namespace ottla::io
