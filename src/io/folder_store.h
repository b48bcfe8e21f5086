// SPDX-License-Identifier: Apache-2.0
// The ObjectStore of a folder. Its calls run on threads of their own, so a mount that hangs delays nothing else.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "ottla/object_store.h"

namespace ottla::io {

class IoHome;

/// One store for each of the shards, which outlive them. This does not touch the folder.
std::vector<std::unique_ptr<ObjectStore>> make_folder_stores(const std::vector<IoHome*>& shards,
                                                             const std::string& root,
                                                             const std::string& prefix);

}  // namespace ottla::io
