// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <string_view>

#include "app/common/output.h"
#include "app/inspect/report.h"
#include "config/topic_config.h"
#include "remote/backup/coverage.h"
#include "remote/format/metadata_events.h"

namespace ottla::app::restore {

Rows report_of(const RestorePlan& plan) {
    Rows report{{"topic", "partition", "source", "start_offset", "end_offset", "as_of", "replicas",
                 "damage"},
                {}};
    for (const RestoredPartition& partition : plan.partitions) {
        const std::string& topic = partition.name.topic;
        if (partition.end() == Offset{0} && partition.damage.empty() &&
            (broker::is_internal_topic(topic) || topic == remote::kMetadataTopic))
            continue;
        std::string source = "none";
        Cell as_of = std::monostate();
        WallTime time = kNoTimestamp;
        if (partition.is_copy() || partition.head.tail) {
            source = "copy";
            time = partition.is_copy() ? partition.head.written : partition.head.tail->complete_at;
        }
        if (!partition.segments.empty()) {
            source = "segments";
            if (partition.records.empty() && (time == kNoTimestamp || !partition.stored ||
                                              partition.end() > partition.stored->records_end()))
                time = partition.segments.back().max_timestamp;
        }
        if (time != kNoTimestamp) as_of = time_cell(time.value());
        report.rows.push_back(
            {topic, int64_t{partition.name.index.value()}, source, partition.head.log_start.value(),
             partition.end().value(), as_of, number_list(partition.replicas),
             partition.damage.empty() ? Cell(std::monostate()) : Cell(partition.damage)});
    }
    return report;
}

std::vector<std::string> excluded_topics(const RestorePlan& plan) {
    constexpr size_t kMaxNames = 20;
    const Settings settings = old_settings(plan);
    std::map<std::string, std::set<std::string_view>> by_text;
    for (const RestoredPartition& partition : plan.partitions) {
        const std::string& topic = partition.name.topic;
        const remote::Coverage coverage = remote::coverage_of(plan.image, settings, topic);
        const auto& tail = partition.head.tail;
        if (coverage.topic == remote::Coverage::Topic::rebuilt ||
            coverage.topic == remote::Coverage::Topic::state ||
            (tail ? tail->complete_at != kNoTimestamp
                  : partition.is_copy() && coverage.is_copied()))
            continue;
        std::string text = "come back empty";
        if (!partition.segments.empty()) text = "come back only with their remote segments";
        if (partition.is_copy()) text = "come back with an earlier copy";
        if (tail) text = "lack their newest records, which were still being copied";
        if (!tail && !coverage.excluded_by.empty())
            text += fmt::format(", because of {}", coverage.excluded_by);
        by_text[text].insert(topic);
    }
    std::vector<std::string> lines;
    lines.reserve(by_text.size());
    for (const auto& [text, topics] : by_text) {
        lines.push_back(fmt::format("warning: partitions of {} topic(s) {}: {}{}", topics.size(),
                                    text, fmt::join(topics | std::views::take(kMaxNames), ", "),
                                    topics.size() > kMaxNames ? ", ..." : ""));
        lines.back() = escaped(lines.back());
    }
    return lines;
}

}  // namespace ottla::app::restore
