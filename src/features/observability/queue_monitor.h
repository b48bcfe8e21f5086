// SPDX-License-Identifier: Apache-2.0
// QueueMonitor: how many records of a queue are due, and how late. A group's coordinator sends its positions to the leaders,
// which read the delivery times of the unfinished records once. So it also knows a queue that is full or has no consumer.
//
// Bounds: a shard keeps the DueTimes of at most kMaxQueues pairs of a group and a partition, and spends at most a
// tenth of its time reading.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "contracts/console_calls.h"
#include "contracts/group_report.h"
#include "contracts/lag_report.h"
#include "features/observability/due_times.h"
#include "shard/broker_links.h"
#include "shard/feature.h"

namespace ottla::admin {

class QueueMonitor final : public broker::Feature, public broker::ConsoleCallServer {
public:
    static constexpr std::string_view kCall = "MeasureQueues";
    static constexpr size_t kMaxQueues = 1000;

    QueueMonitor(const broker::Services& services, const broker::ShareReporter& shares)
        : Feature(services), services_(services), shares_(shares), links_(services) {}

    /// On shard 0. `positions` are of share groups.
    Task<broker::QueueBacklogs> measure(const std::vector<broker::GroupPosition>& positions);
    Task<broker::ConsoleResult> serve_forwarded(broker::ConsoleCall call) override;
    Task<> close_routes() override { return links_.close(); }

private:
    struct Query {
        std::pair<std::string, broker::PartitionKey> queue;
        Offset start;
        int64_t finished = 0;
        std::optional<broker::QueueBacklog> backlog{};
    };
    struct Queue {
        LeaderEpoch epoch = kNoLeaderEpoch;
        bool obeys_headers = false;
        DueTimes times;
        /// The high watermark when the measurement began.
        Offset target;
        Instant used_at;
    };

    Task<Status> measure_at(BrokerId leader, std::vector<Query>& queries);
    Task<> measure_on_shards(std::vector<Query>& queries);
    Task<Status> measure_here(std::vector<Query*> queries);
    /// False if this shard does not lead the partition, or has too many queues.
    bool prepare(const Query& query);
    /// Reads the next piece of the log. False if there is none, or it cannot be read.
    Task<bool> examine(broker::PartitionKey key, Queue& queue);

    const broker::Services& services_;
    const broker::ShareReporter& shares_;
    broker::BrokerLinks links_;
    std::map<std::pair<std::string, broker::PartitionKey>, Queue> queues_;
    Budget measuring_{runtime(), 1};
    Instant rested_at_;
};

}  // namespace ottla::admin
