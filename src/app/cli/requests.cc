// SPDX-License-Identifier: Apache-2.0
#include "app/cli/requests.h"

#include <fmt/format.h>

namespace ottla::app {

Task<Result<LogDirs>> describe_log_dirs(Session session,
                                        int32_t broker,
                                        const std::vector<TopicPartition>* partitions) {
    protocol::DescribeLogDirsRequest request;
    if (partitions != nullptr) {
        auto& topics = request.topics.emplace();
        for (const TopicPartition& one : *partitions) {
            if (topics.empty() || topics.back().topic != one.topic)
                topics.push_back({one.topic, {}});
            topics.back().partitions.push_back(one.partition.value());
        }
    }
    CO_TRY(auto response, co_await call_broker(session, broker, std::move(request)));
    CO_TRY_STATUS(
        check_response(fmt::format("log directories of broker {}", broker), response.error_code));
    co_return std::move(response.results);
}

std::vector<ReplicaLog> replica_logs(const LogDirs& directories) {
    std::vector<ReplicaLog> logs;
    for (const auto& directory : directories) {
        for (const auto& topic : directory.topics) {
            for (const auto& one : topic.partitions) {
                logs.push_back({{topic.name, PartitionIndex{one.partition_index}},
                                directory.log_dir,
                                one.partition_size,
                                one.is_future_key});
            }
        }
    }
    return logs;
}

std::string partition_name(const TopicPartition& partition) {
    return fmt::format("{}-{}", partition.topic, partition.partition.value());
}

}  // namespace ottla::app
