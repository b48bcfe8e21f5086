// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_report.h"

#include <cstdint>
#include <string>

#include "app/common/output.h"
#include "app/inspect/report.h"
#include "config/topic_config.h"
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
        WallTime time = partition.as_of();
        if (partition.is_copy() || partition.head.tail) source = "copy";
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

}  // namespace ottla::app::restore
