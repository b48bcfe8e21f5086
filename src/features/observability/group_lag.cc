// SPDX-License-Identifier: Apache-2.0
#include "features/observability/group_lag.h"

#include <algorithm>

#include "server/topic_stats.h"
#include "shard/metadata_view.h"

namespace ottla::admin {

GroupLag::GroupLag(const broker::Services& services, ShardMonitor& monitor)
    : runtime_(services.ports.runtime),
      metadata_(services.metadata),
      end_offsets_(monitor.frontend(), server::EndOffsets::From::any_replica) {}

Task<Lags> GroupLag::measure(std::vector<broker::GroupPosition> positions,
                             broker::QueueBacklogs queues) {
    std::map<broker::PartitionKey, Offset> smallest;
    std::vector<broker::PartitionKey> keys;
    keys.reserve(positions.size());
    server::Slices slices;
    metadata::TopicPtr topic;
    for (const broker::GroupPosition& one : positions) {
        if (slices.is_over()) co_await runtime_.yield();
        if (!topic || topic->name != one.topic) topic = metadata_.image().topic(one.topic);
        const broker::PartitionKey key{topic ? topic->id : Uuid(), one.partition};
        keys.push_back(key);
        if (topic == nullptr) continue;
        Offset& least = smallest.try_emplace(key, one.committed).first->second;
        least = std::min(least, one.committed);
    }
    Keys wanted;
    for (const auto& [key, least] : smallest) wanted.push_back(key);
    auto asking = end_offsets_.of(std::move(wanted));
    const server::Ends ends = co_await std::move(asking);
    for (auto at = histories_.begin(); at != histories_.end();) {
        const broker::PartitionKey key = at->first;
        at = smallest.contains(key) ? std::next(at) : histories_.erase(at);
        if (!slices.is_over()) continue;
        co_await runtime_.yield();
        at = histories_.upper_bound(key);
    }
    for (const auto& [key, range] : ends) {
        if (slices.is_over()) co_await runtime_.yield();
        // Not an earlier time: another scrape may have added a sample meanwhile.
        histories_[key].see(runtime_.now(), range.end, std::max(smallest.at(key), range.start));
    }

    Lags lags;
    for (size_t i = 0; i < positions.size(); ++i) {
        if (slices.is_over()) co_await runtime_.yield();
        if (!smallest.contains(keys[i])) continue;
        Lag& lag = lags[{positions[i].group, positions[i].topic}];
        const auto range = ends.find(keys[i]);
        if (range == ends.end()) {
            ++lag.unknown_partitions;
            continue;
        }
        lag.is_measured = true;
        const auto queue =
            queues.empty()
                ? queues.end()
                : queues.find({positions[i].group, positions[i].topic, positions[i].partition});
        const int64_t records = queue != queues.end() ? queue->second.due
                                                      : range->second.lag(positions[i].committed,
                                                                          positions[i].finished);
        if (records <= 0) continue;
        lag.records += records;
        Duration age = histories_[keys[i]].age(
            runtime_.now(), std::max(positions[i].committed, range->second.start));
        if (queue != queues.end() && queue->second.unexamined == 0)
            age = std::min<Duration>(age, std::chrono::milliseconds(queue->second.late_ms));
        lag.age = std::max(lag.age, age);
    }
    co_return lags;
}

}  // namespace ottla::admin
