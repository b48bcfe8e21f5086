// SPDX-License-Identifier: Apache-2.0
#include "app/cli/log_ranges.h"

#include <fmt/format.h>

#include <algorithm>

#include "app/cli/findings.h"
#include "app/cli/requests.h"

namespace ottla::app {

void warn_of_offline(const LogRanges& ranges, std::string_view what) {
    std::vector<std::string> names;
    for (const auto& [partition, range] : ranges) {
        if (!range) names.push_back(partition_name(partition));
    }
    if (names.empty()) return;
    notice(fmt::format(
        "{} unknown for {} of {} partitions, which are offline or have no leader that responds: {}",
        what, names.size(), ranges.size(), some_of(names)));
}

Task<std::map<TopicPartition, int64_t>> request_sizes(
    Session session, std::map<int32_t, std::vector<TopicPartition>> by_broker) {
    session.timeout = std::min(session.timeout, client::kLeaderTimeout);
    (void)co_await session.client.brokers(session.deadline());
    std::map<TopicPartition, int64_t> sizes;
    for (auto& [broker, partitions] : by_broker) {
        std::ranges::sort(partitions);
        const auto directories = co_await describe_log_dirs(session, broker, &partitions);
        if (!directories) {
            notice("sizes are missing: " + error_text(directories.error()));
            if (directories.error().code == ErrorCode::cluster_authorization_failed) break;
            continue;
        }
        for (const ReplicaLog& log : replica_logs(*directories)) {
            if (!log.is_future) sizes[log.partition] = log.size;
        }
    }
    co_return sizes;
}

}  // namespace ottla::app
