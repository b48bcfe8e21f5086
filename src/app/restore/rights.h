// SPDX-License-Identifier: Apache-2.0
// The users, delegation tokens and ACLs of a restored cluster. They are the newest that the store knows,
// so that an earlier point lets nobody in again. A topic that was deleted since keeps the point's ACLs.
// pure
#pragma once

#include <string>
#include <vector>

#include "metadata/image.h"
#include "protocol/metadata_records.h"

namespace ottla::app::restore {

struct RightsChanges {
    /// They give the point's image the later rights.
    std::vector<protocol::MetadataRecord> records;
    /// One for each user, token and ACL that differs.
    std::vector<std::string> texts;
};

RightsChanges rights_changes(const metadata::MetadataImage& point,
                             const metadata::MetadataImage& later);

}  // namespace ottla::app::restore
