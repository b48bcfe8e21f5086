// SPDX-License-Identifier: Apache-2.0
// What `ottla group` and `kafka-consumer-groups` show of a group and do to its offsets: how far it has read,
// how far it is behind, and where it would begin anew.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/cli/offset_reset.h"
#include "client/first_unread.h"
#include "client/group_kinds.h"

namespace ottla::app {

struct GroupRow {
    std::optional<TopicPartition> partition;  ///< nothing: a member without partitions
    std::optional<Offset> committed;
    std::optional<Offset> log_end;  ///< nothing when the topic is gone or the partition offline
    std::string member_id;          ///< empty: nobody reads it
    std::string client_id;
    std::string host;
    /// In a share group. Then `committed` is the start offset, and the row lists all its members.
    std::optional<client::ShareProgress> share{};
    Offset log_start{0};
    /// The lag without the records that were deleted.
    [[nodiscard]] std::optional<int64_t> unread() const;
    /// Records behind the committed offset, as Kafka's tools count them.
    [[nodiscard]] std::optional<int64_t> lag() const;
};

struct GroupView {
    client::DescribedGroup group;
    /// By member, those with most partitions first, then what was committed and nobody reads.
    std::vector<GroupRow> rows;
    std::map<TopicPartition, int32_t> committed_epochs;
};
/// "orders:0,1;payments:2", for sorted partitions.
std::string assignment_text(const std::vector<TopicPartition>& partitions);

/// Without `kind`, the group may be of any.
Task<Result<GroupView>> view_group(client::Client& client,
                                   std::string group,
                                   std::optional<client::GroupKind> kind,
                                   Instant deadline);

/// Searches the partition's leader for the first record that a group at `position` would get.
Task<Result<client::FirstUnread>> first_unread_of(client::Client& client,
                                                  TopicPartition partition,
                                                  Offset position);
/// How long the oldest record that the group has not read has waited; nothing when that cannot be told.
Task<std::optional<int64_t>> seconds_behind(client::Client& client, GroupRow row);

struct PlannedOffset {
    TopicPartition partition;
    std::optional<Offset> from;
    Offset to;
};
/// Where each partition would be read from; commits nothing. non_empty_group while the group has members; one that
/// is not there yet is planned too. It says so on standard error, and where an offset is not the one requested.
Task<Result<std::vector<PlannedOffset>>> plan_reset(client::Client& client,
                                                    std::string group,
                                                    client::GroupKind kind,
                                                    ResetWish wish,
                                                    Instant deadline);
Task<Status> commit_plan(client::Client& client,
                         std::string group,
                         client::GroupKind kind,
                         std::vector<PlannedOffset> plan,
                         Instant deadline);

/// The partitions that were chosen, all of a topic by default; unknown_topic_or_partition names the topic.
Task<Result<std::vector<TopicPartition>>> partitions_of(client::Client& client,
                                                        std::vector<TopicChoice> topics,
                                                        Instant deadline);

}  // namespace ottla::app
