// SPDX-License-Identifier: Apache-2.0
#include "server/topic_stats.h"

#include "shard/partition_table.h"

namespace ottla::server {

namespace {

using StatsRows = std::vector<TopicStats>;

/// Rows of one topic are added in order, so its own row is `topic_row` or is still to be made.
TopicStats& row_of_topic(StatsRows& rows, size_t& topic_row, const Uuid& id) {
    if (rows.empty() || rows.back().key.topic_id != id) {
        topic_row = rows.size();
        rows.push_back({.key = {id, kWholeTopic}});
    }
    return rows[topic_row];
}

Task<StatsRows> log_rows(Frontend& frontend, const StatsScope& scope) {
    const auto& partitions = frontend.services().partitions.all();
    StatsRows rows;
    rows.reserve(partitions.size());
    size_t topic_row = 0;
    Slices slices;
    for (auto at = partitions.begin(); at != partitions.end();) {
        const broker::PartitionKey key = at->first;
        const storage::Log& log = at->second->log();
        const replication::RemoteTier* const tier = at->second->remote_tier();
        const replication::RemoteUsage remote =
            tier == nullptr ? replication::RemoteUsage() : tier->usage(*at->second);
        const TopicStats own{.key = key,
                             .replicas = 1,
                             .size_bytes = log.size_bytes(),
                             .log_start = static_cast<uint64_t>(log.log_start().value()),
                             .log_end = static_cast<uint64_t>(log.log_end().value()),
                             .remote_bytes = remote.bytes,
                             .pending_upload_bytes = remote.pending_bytes};
        TopicStats& topic = row_of_topic(rows, topic_row, key.topic_id);
        ++topic.replicas;
        topic.size_bytes += own.size_bytes;
        if (at->second->replicas().is_leading()) {
            topic.leader_size_bytes += own.size_bytes;
            topic.log_start += own.log_start;
            topic.log_end += own.log_end;
            topic.remote_bytes += own.remote_bytes;
            topic.pending_upload_bytes += own.pending_upload_bytes;
        }
        if (scope.by_partition.contains(key.topic_id)) rows.push_back(own);
        ++at;
        if (!slices.is_over()) continue;
        co_await frontend.runtime().yield();
        at = partitions.upper_bound(key);  // Partitions come and go meanwhile.
    }
    co_return rows;
}

Task<StatsRows> traffic_rows(Frontend& frontend, const StatsScope& scope) {
    const RequestCounters::Topics& topics = frontend.counters().topics();
    StatsRows rows;
    rows.reserve(topics.size());
    size_t topic_row = 0;
    Slices slices;
    for (auto at = topics.begin(); at != topics.end();) {
        const Uuid id = at->first;
        const bool by_partition = scope.by_partition.contains(id);
        int32_t index = 0;
        for (const TrafficCounts& counts : at->second) {
            row_of_topic(rows, topic_row, id).traffic += counts;
            if (by_partition)
                rows.push_back({.key = {id, PartitionIndex{index++}}, .traffic = counts});
        }
        ++at;
        if (!slices.is_over()) continue;
        co_await frontend.runtime().yield();
        at = topics.upper_bound(id);
    }
    co_return rows;
}

Task<StatsRows> merge_rows(Runtime& runtime, StatsRows first, StatsRows second) {
    if (first.empty()) co_return second;
    if (second.empty()) co_return first;
    StatsRows merged;
    merged.reserve(first.size() + second.size());
    Slices slices;
    for (size_t a = 0, b = 0; a < first.size() || b < second.size();) {
        const bool is_first =
            b == second.size() || (a < first.size() && first[a].key < second[b].key);
        const TopicStats& next = is_first ? first[a++] : second[b++];
        if (slices.is_over()) co_await runtime.yield();
        if (merged.empty() || merged.back().key != next.key) {
            merged.push_back(next);
            continue;
        }
        TopicStats& sum = merged.back();
        sum.traffic += next.traffic;
        sum.replicas += next.replicas;
        sum.size_bytes += next.size_bytes;
        sum.leader_size_bytes += next.leader_size_bytes;
        sum.log_start += next.log_start;
        sum.log_end += next.log_end;
        sum.remote_bytes += next.remote_bytes;
        sum.pending_upload_bytes += next.pending_upload_bytes;
    }
    co_return merged;
}

Task<StatsRows> shard_rows(Frontend& frontend, const StatsScope& scope) {
    StatsRows traffic = co_await traffic_rows(frontend, scope);
    if (!scope.with_logs) co_return traffic;
    StatsRows logs = co_await log_rows(frontend, scope);
    co_return co_await merge_rows(frontend.runtime(), std::move(traffic), std::move(logs));
}

}  // namespace

Task<std::vector<TopicStats>> topic_stats(Frontend& frontend, StatsScope scope) {
    StatsRows all;
    for (uint32_t index = 0; index < frontend.router().count(); ++index) {
        const auto work = [&scope](Frontend& there) { return shard_rows(there, scope); };
        StatsRows rows = co_await frontend.on(ShardIndex{index}, work);
        all = co_await merge_rows(frontend.runtime(), std::move(all), std::move(rows));
    }
    co_return all;
}

}  // namespace ottla::server
