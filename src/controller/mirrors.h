// SPDX-License-Identifier: Apache-2.0
// The controller's decisions about mirrors. A broker sends them for itself, as an IncrementalAlterConfigs
// request with a private resource type: the first resource names the mirror and the operation, and
// each further one is an item with a result of its own.
//
// Invariants: a change is one metadata transition. A topic becomes read-only or writable only together
// with new leader epochs. A stored login never gets another address. Copied settings pass the guards
// of a client's change.
// pure
#pragma once

#include <string>
#include <vector>

#include "controller/answers.h"
#include "metadata/image.h"
#include "protocol/incremental_alter_configs.h"
#include "security/acl.h"

namespace ottla::controller {

inline constexpr int8_t kMirrorResourceType = 100;

struct MirrorChange {
    /// The numbers are sent.
    enum class Operation : uint8_t {
        create,  ///< items: kDefinition and kLogin
        alter,   ///< the same; each is optional
        remove,
        add_topics,     ///< items: topics with their settings, kPartitions and the source's id
        adopt_topics,   ///< items: topics with kTopicId and the source's id
        update_topics,  ///< items: topics with kTopicId, and changed settings or kPartitions
        note,           ///< items: entries; it also removes those of deleted topics
        pause,          ///< items, here and in the next three: entries, and optionally kDefinition
        resume,
        promote,
        fail_over,
        add_acls,       ///< items: from `acl_item`
        remove_acls,    ///< items: ACL ids
        adopt_acls,     ///< the same; they get ids of the mirror
        update_groups,  ///< items: groups with changed settings
    };
    struct Item {
        /// An entry is TOPIC_ID or TOPIC_ID/PARTITION.
        std::string name;
        metadata::ConfigValues values{};
        std::vector<std::string> removed{};
    };
    static constexpr const char* kDefinition = "#definition";
    static constexpr const char* kLogin = "#login";
    static constexpr const char* kPartitions = "#partitions";
    /// In add_topics: the replication factor, unless the controller has a default.
    static constexpr const char* kReplicas = "#replicas";
    /// In add_topics: the empty `_schemas` or placeholder that the new one replaces.
    static constexpr const char* kTopicId = "#id";
    /// In adopt_topics: the topic becomes a placeholder. It is paused, so that it gets no record from
    /// either side until it is replaced.
    static constexpr const char* kAsPlaceholder = "#placeholder";
    /// A partition's entry with this key is changed only in that leader epoch.
    static constexpr const char* kLeaderEpoch = "#epoch";

    static Item acl_item(size_t index, const security::Acl& acl);
    [[nodiscard]] protocol::IncrementalAlterConfigsRequest to_request() const;

    std::string mirror;
    /// Tells the mirror from an earlier one of its name.
    std::string id;
    Operation operation = Operation::note;
    std::vector<Item> items{};
};

/// See MirrorChange::kAsPlaceholder.
bool is_placeholder(const metadata::MetadataImage& image,
                    std::string_view mirror,
                    const std::string& topic);

bool is_mirror_change(const protocol::IncrementalAlterConfigsRequest& request);
/// The request is a mirror's change.
std::string mirror_named_in(const protocol::IncrementalAlterConfigsRequest& request);

/// An error of the first resource means that nothing was changed.
Decision<protocol::IncrementalAlterConfigsResponse> change_mirror(
    const Controller& controller,
    const protocol::IncrementalAlterConfigsRequest& request,
    IdSource& ids,
    WallTime now);

}  // namespace ottla::controller
