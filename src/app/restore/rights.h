// SPDX-License-Identifier: Apache-2.0
// The users, delegation tokens and ACLs of a restored cluster. They are the newest that the store knows,
// so that an earlier point undoes no revocation. The exception is a topic that was deleted since: it keeps
// its ACLs, and gets the later DENYs.
// pure
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "metadata/image.h"
#include "protocol/metadata_records.h"

namespace ottla::app::restore {

/// A topic that was created after the point.
struct AddedTopic {
    /// The plan has another name for it if the point has a different topic of this name.
    std::string old_name;
    /// Of the newest point that has the topic, if any does.
    std::optional<decltype(metadata::MetadataImage::acls)> last_acls;
};

struct RightsChanges {
    /// They give the point's image the later rights.
    std::vector<protocol::MetadataRecord> records;
    /// One for each user, token and ACL that differs.
    std::vector<std::string> texts;
    /// One for each change of a deleted topic's ACLs that the records leave out.
    std::vector<std::string> ignored;
};

/// `point` has the `added` topics too.
RightsChanges rights_changes(const metadata::MetadataImage& point,
                             const std::map<Uuid, AddedTopic>& added,
                             const metadata::MetadataImage& later);
/// The ACLs that protect the added topics as they were, although they have another name or were
/// deleted since. `restored` already has the rights of `later`. `trusts_last`: `last_acls` may be used.
RightsChanges added_topic_rights(const metadata::MetadataImage& restored,
                                 const std::map<Uuid, AddedTopic>& topics,
                                 const metadata::MetadataImage& later,
                                 bool trusts_last);
/// The ids of the topics that any ACL covers.
std::set<Uuid> topics_with_acls(const metadata::MetadataImage& image);
/// With allow.everyone.if.no.acl.found, a topic without ACLs is open to all. So a topic that `later` no longer has,
/// and that no ACL of `restored` covers, gets copies on its name of those that covered it: in `point`, or in
/// `last_acls` for an added topic.
RightsChanges closing_rights(const metadata::MetadataImage& restored,
                             const metadata::MetadataImage& point,
                             const std::map<Uuid, AddedTopic>& added,
                             const metadata::MetadataImage& later,
                             bool trusts_last);

}  // namespace ottla::app::restore
