// SPDX-License-Identifier: Apache-2.0
// The controller's part of the trash (metadata/trash.h): it records deletions, lets them expire,
// purges them, and creates a topic again over the logs that the brokers have kept.
//
// Invariant: the ISR of an undeleted partition has only brokers that reported the same, best log.
// pure
#pragma once

#include <vector>

#include "controller/controller.h"

namespace ottla::controller {

/// Beyond this, or metadata::kMaxTrashPartitions, the oldest topics leave the trash.
inline constexpr size_t kMaxTrashTopics = 25'000;

/// For the first records of a new cluster.
protocol::ConfigRecord default_trash_retention();

/// Puts an entry in front of each RemoveTopicRecord, and adds the purges of the request.
void record_deletions(const Controller& controller,
                      const protocol::DeleteTopicsRequest& request,
                      WallTime now,
                      Decision<protocol::DeleteTopicsResponse>& decision);

bool is_undelete(const protocol::CreateTopicsRequest& request);
/// A topic id without an entry is that of unexplained logs, which the topic adopts.
Decision<protocol::CreateTopicsResponse> undelete_topic(
    const Controller& controller, const protocol::CreateTopicsRequest& request);

struct TrashExpiry {
    /// Any prefix of them may be committed.
    std::vector<protocol::MetadataRecord> records;
    /// When there is more to do, unless the metadata changes.
    WallTime next{INT64_MAX};
};
TrashExpiry expire_trash(const Controller& controller, WallTime now);

}  // namespace ottla::controller
