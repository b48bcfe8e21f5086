// SPDX-License-Identifier: Apache-2.0
// The temporary folder of a sandbox, and the removal of those that killed sandboxes have left.
//
// Invariant: a folder is removed only under its lock, which its sandbox holds for life. It counts as a
// sandbox's only if it is no link, belongs to this user, and has a sandbox's name and mode. That mode has
// the sticky bit: a mark that, unlike a file, comes with mkdir and stays until rmdir.
#pragma once

#include <string>

#include "ottla/result.h"

namespace ottla::app::sandbox {

/// Creates a folder in $TMPDIR and returns its absolute path. It stays locked until the process ends.
Result<std::string> create_folder();
void remove_folder(const std::string& folder);
/// Those beside the caller's `own`.
void remove_abandoned_folders(const std::string& own);

}  // namespace ottla::app::sandbox
