// SPDX-License-Identifier: Apache-2.0
// Whether a log directory is on a file system that ignores the case of names, as the shared folders
// of Docker Desktop do.
#pragma once

#include <string>

#include "base/java_text.h"
#include "ottla/file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

/// The directory is open, so it has its lock file.
inline Task<bool> ignores_case(FileSystem& files, std::string log_dir) {
    const auto found = co_await files.status(join_path(log_dir, ascii_upper(kLockFile)));
    co_return found.has_value();
}

}  // namespace ottla::storage
