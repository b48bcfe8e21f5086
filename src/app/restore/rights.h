// SPDX-License-Identifier: Apache-2.0
// The users, delegation tokens and ACLs of a restored cluster. They are the newest that the store knows,
// so that an earlier point undoes no revocation. The exception is a topic that was deleted since: it keeps
// its ACLs, and gets the later DENYs.
// pure
#pragma once

#include <string>
#include <vector>

#include "app/restore/restore_plan.h"
#include "metadata/image.h"
#include "protocol/metadata_records.h"

namespace ottla::app::restore {

struct RightsChanges {
    /// They give the point's image the later rights.
    std::vector<protocol::MetadataRecord> records;
    /// One for each user, token and ACL that differs.
    std::vector<std::string> texts;
    /// One for each change of a deleted topic's ACLs that the records leave out.
    std::vector<std::string> ignored;
};

RightsChanges rights_changes(const metadata::MetadataImage& point,
                             const metadata::MetadataImage& later);
/// The ACLs that protect the plan's added topics as they were, although they have another name or were
/// deleted since. The plan already has the rights of `later`. `trusts_last`: `last_acls` may be used.
RightsChanges added_topic_rights(const RestorePlan& plan,
                                 const metadata::MetadataImage& later,
                                 bool trusts_last);

}  // namespace ottla::app::restore
