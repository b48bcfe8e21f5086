// SPDX-License-Identifier: Apache-2.0
// What the commands of a sandbox wait for, as functions of the nodes' responses. An error says what is
// still missing.
#pragma once

#include <map>
#include <vector>

#include "app/sandbox/lines.h"
#include "client/groups.h"
#include "protocol/metadata.h"

namespace ottla::app::sandbox {

/// The code of a condition that may yet come true.
inline constexpr ErrorCode kNotYet = ErrorCode::would_block;

/// The Metadata response of every running node, by its id.
using Views = std::map<int32_t, protocol::MetadataResponse>;
using PartitionView = protocol::MetadataResponse::MetadataResponsePartition;

/// Clients see the same on every node: exactly the running nodes are brokers, leaders and in sync. A
/// partition may be without a leader while one of its replicas is away.
Status check_settled(const Views& views);

/// As the node with the newest leader epoch knows it. invalid_argument if no node knows it.
Result<PartitionView> find_partition(const Views& views, const TopicPartition& partition);

/// As many replicas, with `leader` as the preferred one. If it is new, it replaces the last.
std::vector<int32_t> led_by(std::vector<int32_t> replicas, int32_t leader);

/// The group is stable, with the requested number of members. It may be empty if the request is for
/// no members, or only for no lag.
Status check_members(const client::DescribedGroup& group, const Request& request);

}  // namespace ottla::app::sandbox
