// SPDX-License-Identifier: Apache-2.0
// Copies the folder of a kept log (storage/directory/kept_log.h) into another log directory.
#pragma once

#include <functional>
#include <string>

#include "base/background.h"
#include "shard/services.h"
#include "storage/segment/directory_sync.h"

namespace ottla::node {

/// Creates the folder `to`, and makes it durable with the files of `from`. `syncs` belongs to the log directory of
/// `to`. It keeps to the throttle of moves between directories, and fails once `background` is stopped
/// or `is_wanted` returns false.
Task<Status> copy_folder(const broker::Services& services,
                         Background& background,
                         storage::DirectorySync& syncs,
                         std::string from,
                         std::string to,
                         std::move_only_function<bool() const> is_wanted);

}  // namespace ottla::node
