// SPDX-License-Identifier: Apache-2.0
// What has changed between two saved versions of the metadata, in words. A restore point carries that,
// so a restore that has to take an older point can name what it gives up, also if the newer metadata is lost.
// pure
#pragma once

#include <string>
#include <vector>

#include "ottla/buffer.h"

namespace ottla::remote {

inline constexpr const char* kUnknownChanges = "changes that are not known";

/// Both are `SavedMetadata::records`; an empty `before` is unknown. The result has about 20 short entries at
/// most, and leaves out brokers, replicas and leaders.
std::vector<std::string> describe_metadata_changes(const Buffer& before, const Buffer& after);

}  // namespace ottla::remote
