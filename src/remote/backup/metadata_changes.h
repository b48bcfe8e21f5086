// SPDX-License-Identifier: Apache-2.0
// What has changed between two saved versions of the metadata, in words. A restore point carries that,
// so a restore that has to take an older point can name what it gives up, also if the newer metadata is lost.
// pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ottla/buffer.h"

namespace ottla::remote {

inline constexpr const char* kUnknownChanges = "changes that are not known";

/// Both are `SavedMetadata::records`; an empty `before` is unknown. The result has about 20 short entries at
/// most, and leaves out brokers, replicas and leaders.
std::vector<std::string> describe_metadata_changes(const Buffer& before, const Buffer& after);
/// One more entry, for two `SavedMetadata::secrets`; empty if they are the same. The names in it are
/// encrypted with `password`. `unique`: a text that no other pair of versions has.
std::string describe_secret_changes(const Buffer& before,
                                    const Buffer& after,
                                    std::string_view password,
                                    std::string_view unique);
/// An entry as people read it.
std::string readable_change(const std::string& change, std::string_view password);
/// Of users, delegation tokens or ACLs.
bool is_change_of_rights(std::string_view change);

}  // namespace ottla::remote
