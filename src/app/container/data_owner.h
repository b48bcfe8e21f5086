// SPDX-License-Identifier: Apache-2.0
// The image starts as root, because only root can write to a volume that Docker has just created.
// The broker does not run as root: it becomes the user that owns the data, or user 1000 if root
// does, and that user gets the log directories. It stays root only if it could not work otherwise.
#pragma once

#include <string>

#include "app/container/host.h"

namespace ottla::app::container {

/// Whether the effective user can write in the directory, or create it.
bool can_write_in(const std::string& directory);

/// `user`: OTTLA_USER, empty or UID[:GID]. Returns a
/// warning if the process unexpectedly stays root. invalid_config if it cannot write to a directory.
Result<std::string> become_data_owner(const UsedPaths& paths, const std::string& user);

}  // namespace ottla::app::container
