// SPDX-License-Identifier: Apache-2.0
#include "features/observability/topic_metrics.h"

#include <fmt/format.h>

#include "base/settings/admin.h"
#include "config/node_facts.h"
#include "server/topic_stats.h"
#include "shard/metadata_view.h"

namespace ottla::admin {

namespace {

using server::TopicStats;

struct TopicFamily {
    std::string_view of_topic;
    std::string_view of_partition;  ///< empty if partitions do not have it
    std::string_view help;
    uint64_t (*value)(const TopicStats& row);
    enum : uint8_t { always, with_replica, unless_zero } written;
};

constexpr TopicFamily kTopicFamilies[] = {
    {"ottla_topic_bytes_in_total", "ottla_partition_bytes_in_total",
     "Bytes of record batches that producers wrote.",
     [](const TopicStats& row) { return row.traffic.bytes_in; }, TopicFamily::always},
    {"ottla_topic_records_in_total", "ottla_partition_records_in_total",
     "Records that producers wrote.", [](const TopicStats& row) { return row.traffic.records_in; },
     TopicFamily::always},
    {"ottla_topic_bytes_out_total", "ottla_partition_bytes_out_total",
     "Bytes of record batches sent to consumers.",
     [](const TopicStats& row) { return row.traffic.bytes_out; }, TopicFamily::always},
    {"ottla_topic_records_out_total", "ottla_partition_records_out_total",
     "Offsets that the batches sent to consumers covered.",
     [](const TopicStats& row) { return row.traffic.records_out; }, TopicFamily::always},
    {"ottla_topic_rejected_produces_total", "ottla_partition_rejected_produces_total",
     "Partitions of Produce requests that got an error.",
     [](const TopicStats& row) { return row.traffic.rejected_produces; }, TopicFamily::unless_zero},
    {"ottla_topic_rejected_fetches_total", "ottla_partition_rejected_fetches_total",
     "Partitions of consumers' Fetch requests that got an error.",
     [](const TopicStats& row) { return row.traffic.rejected_fetches; }, TopicFamily::unless_zero},
    {"ottla_topic_produces_total", "", "Partitions of Produce requests that were written.",
     [](const TopicStats& row) { return row.traffic.produces; }, TopicFamily::unless_zero},
    {"ottla_topic_fetches_total", "", "Partitions of consumers' Fetch requests that got records.",
     [](const TopicStats& row) { return row.traffic.fetches; }, TopicFamily::unless_zero},
    {"ottla_topic_failed_produces_total", "", "Rejected produces, without the routine errors.",
     [](const TopicStats& row) { return row.traffic.failed_produces; }, TopicFamily::unless_zero},
    {"ottla_topic_failed_fetches_total", "", "Rejected fetches, without the routine errors.",
     [](const TopicStats& row) { return row.traffic.failed_fetches; }, TopicFamily::unless_zero},
    {"ottla_topic_size_bytes", "ottla_partition_size_bytes",
     "Size of the replicas on this node, in bytes.",
     [](const TopicStats& row) { return row.size_bytes; }, TopicFamily::with_replica},
    {"ottla_topic_remote_bytes", "ottla_partition_remote_bytes",
     "Bytes in the remote store, of the partitions led here.",
     [](const TopicStats& row) { return row.remote_bytes; }, TopicFamily::unless_zero},
    {"ottla_topic_pending_upload_bytes", "ottla_partition_pending_upload_bytes",
     "Bytes of closed segments that wait for their upload, of the partitions led here.",
     [](const TopicStats& row) { return row.pending_upload_bytes; }, TopicFamily::unless_zero},
    {"ottla_topic_log_start_offset", "ottla_partition_log_start_offset",
     "Log start offset; of a topic, the sum over the partitions led here.",
     [](const TopicStats& row) { return row.log_start; }, TopicFamily::with_replica},
    {"ottla_topic_log_end_offset", "ottla_partition_log_end_offset",
     "Log end offset; of a topic, the sum over the partitions led here.",
     [](const TopicStats& row) { return row.log_end; }, TopicFamily::with_replica},
};

bool matches_any(std::string_view topic, const std::vector<std::string>& patterns) {
    for (const std::string_view pattern : patterns) {
        const bool is_prefix = pattern.ends_with('*');
        if (is_prefix ? topic.starts_with(pattern.substr(0, pattern.size() - 1))
                      : topic == pattern) {
            return true;
        }
    }
    return false;
}

/// Takes whole topics in the order of their names, while their replicas on this node are within the limit.
Task<server::StatsScope> select_partitions(const broker::Services& services, Exposition& totals) {
    const Settings& settings = services.node.settings;
    const std::vector<std::string> patterns = settings.list(setting::kOttlaMetricsPartitionTopics);
    int64_t capacity = settings.number(setting::kOttlaMetricsMaxPartitions);
    int64_t omitted = 0;
    server::StatsScope scope;
    server::Slices slices;
    const metadata::ImagePtr image = services.metadata.image_pointer();
    for (const auto& [name, topic] : image->topics) {
        if (patterns.empty()) break;
        if (slices.is_over()) co_await services.ports.runtime.yield();
        if (!matches_any(name, patterns)) continue;
        int64_t replicas = 0;
        for (const auto& [index, partition] : topic->partitions) {
            replicas += partition->has_replica(services.node.id) ? 1 : 0;
        }
        if (replicas > capacity) {
            omitted += replicas;
        } else if (replicas != 0) {
            capacity -= replicas;
            scope.by_partition.insert(topic->id);
        }
    }
    totals.gauge("ottla_metrics_omitted_partitions",
                 "Partitions that have no metrics because of ottla.metrics.max.partitions.",
                 static_cast<double>(omitted));
    co_return scope;
}

struct NamedStats {
    const TopicStats* stats;
    std::string labels;
};

/// The characters of a topic name need no escaping.
std::string labels_of(const metadata::Topic& topic, PartitionIndex index) {
    if (index == server::kWholeTopic) return "topic=\"" + topic.name + "\"";
    return fmt::format(R"(topic="{}",partition="{}")", topic.name, index.value());
}

Task<> write_family(Runtime& runtime,
                    const TopicFamily& family,
                    const std::vector<NamedStats>& rows,
                    SeriesWriter& out) {
    server::Slices slices;
    for (const auto& [stats, labels] : rows) {
        if (slices.is_over()) co_await runtime.yield();
        const uint64_t value = family.value(*stats);
        if (family.written == TopicFamily::unless_zero && value == 0) continue;
        if (family.written == TopicFamily::with_replica && stats->replicas == 0) continue;
        out.line(labels, value);
    }
}

}  // namespace

Task<> write_topic_metrics(server::Frontend& frontend, SeriesWriter& series, Exposition& totals) {
    const broker::Services& services = frontend.services();
    Runtime& runtime = frontend.runtime();
    server::StatsScope scope = co_await select_partitions(services, totals);
    const std::vector<TopicStats> rows = co_await server::topic_stats(frontend, std::move(scope));
    const metadata::ImagePtr image = services.metadata.image_pointer();
    std::vector<NamedStats> topics;
    topics.reserve(rows.size());
    std::vector<NamedStats> partitions;
    server::Slices slices;
    for (const TopicStats& row : rows) {
        if (slices.is_over()) co_await runtime.yield();
        const metadata::TopicPtr topic = image->topic(row.key.topic_id);
        if (!topic) continue;
        if (row.key.index == server::kWholeTopic) {
            topics.push_back({&row, labels_of(*topic, row.key.index)});
        } else if (row.replicas != 0) {
            partitions.push_back({&row, labels_of(*topic, row.key.index)});
        }
    }
    for (const TopicFamily& family : kTopicFamilies) {
        series.begin(family.of_topic, family.help);
        co_await write_family(runtime, family, topics, series);
        if (family.of_partition.empty()) continue;
        series.begin(family.of_partition, family.help);
        co_await write_family(runtime, family, partitions, series);
    }
}

}  // namespace ottla::admin
