// SPDX-License-Identifier: Apache-2.0
// Small files that are replaced whole: written beside, synced, renamed over, directory synced.
// After any crash the old or the new content is there, complete. Reading is bounded. Errors: those
// of FileSystem; invalid_argument for a file larger than the caller's bound.
#pragma once

#include <string>

#include "ottla/buffer.h"
#include "ottla/file.h"
#include "ottla/result.h"
#include "ottla/task.h"

namespace ottla::storage {

/// These two are DirectorySync's, for files that no journal depends on. Storage itself does not call them.
Task<Status> replace_file(FileSystem& files, std::string path, Buffer content);
Task<Status> write_file(FileSystem& files, std::string path, Buffer content);
Task<Result<Buffer>> read_file(FileSystem& files,
                               std::string path,
                               uint64_t at_most,
                               CacheUse cache_use = CacheUse::existing);
/// not_found is success.
Task<Status> remove_file(FileSystem& files, std::string path);

/// The part of DirectorySync::resize_and_sync that comes before its sync.
Task<Status> resize_anew(File& file, uint64_t size);

/// A flat directory and the files in it; not_found is success.
Task<Status> remove_log_directory(FileSystem& files, std::string path);

/// The part before the last '/'; "." if there is none.
std::string parent_path(const std::string& path);

}  // namespace ottla::storage
