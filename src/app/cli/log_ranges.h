// SPDX-License-Identifier: Apache-2.0
// The offsets and sizes of partitions, for commands that describe them. A partition whose leader is
// missing or does not respond costs a few seconds at most, and does not hide the others.
#pragma once

#include <map>

#include "app/cli/cli.h"
#include "client/log_ranges.h"

namespace ottla::app {

using client::LogRanges;
using client::request_log_ranges;

/// Says on standard error which partitions are offline, and that `what` is unknown there.
void warn_of_offline(const LogRanges& ranges, std::string_view what);

/// The size of each partition on the broker that it is listed under. It needs Describe on the cluster.
Task<std::map<TopicPartition, int64_t>> request_sizes(
    Session session, std::map<int32_t, std::vector<TopicPartition>> by_broker);

}  // namespace ottla::app
