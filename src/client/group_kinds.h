// SPDX-License-Identifier: Apache-2.0
// The administration of share groups and streams groups, where it differs from that of consumer
// groups in groups.h. Errors name the group.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/groups.h"

namespace ottla::client {

std::string_view kind_name(GroupKind kind);

/// A group of that kind, or of any kind. Fails with group_id_not_found if there is none.
Task<Result<DescribedGroup>> describe_group(Client& client,
                                            std::string group,
                                            std::optional<GroupKind> kind,
                                            Instant deadline);

/// What is unknown is -1.
struct ShareProgress {
    int64_t start_offset = -1;
    int32_t leader_epoch = -1;
    int64_t lag = -1;
    int64_t in_flight = -1;
    int64_t redeliveries = -1;
    /// Of a queue: the records that wait for their back-off, their delivery time and their key.
    std::array<int64_t, 3> waiting{-1, -1, -1};
};
using ShareOffsets = std::map<TopicPartition, ShareProgress>;

/// Start offsets and lag come from the coordinator. The other numbers come from those partition
/// leaders that are Ottla nodes, respond, and have the share partition in memory.
Task<Result<ShareOffsets>> share_offsets(Client& client, std::string group, Instant deadline);
Task<Status> alter_share_offsets(Client& client,
                                 std::string group,
                                 GroupOffsets offsets,
                                 Instant deadline);
/// The result for each topic.
Task<Result<std::map<std::string, ErrorCode>>> delete_share_offsets(Client& client,
                                                                    std::string group,
                                                                    std::vector<std::string> topics,
                                                                    Instant deadline);

}  // namespace ottla::client
