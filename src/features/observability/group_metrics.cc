// SPDX-License-Identifier: Apache-2.0
#include "features/observability/group_metrics.h"

#include "features/observability/exposition.h"
#include "server/topic_stats.h"

namespace ottla::admin {

namespace {

using broker::GroupActivity;
using broker::ShareDelivery;

struct DeliveryMetric {
    std::string_view name;
    std::string_view help;
    int64_t ShareDelivery::* value;
    /// Rows of one metric differ in this label.
    std::string_view cause{};
};

constexpr DeliveryMetric kDeliveryMetrics[] = {
    {"ottla_share_in_flight_records", "Records that share consumers hold.",
     &ShareDelivery::in_flight},
    {"ottla_share_redeliveries_total", "Deliveries of a record after its first.",
     &ShareDelivery::redeliveries},
    {"ottla_share_accepted_records_total", "Records that share consumers accepted.",
     &ShareDelivery::accepted},
    {"ottla_share_released_records_total", "Records that share consumers released.",
     &ShareDelivery::released},
    {"ottla_share_rejected_records_total", "Records that share consumers rejected.",
     &ShareDelivery::rejected},
    {"ottla_share_expired_locks_total", "Records whose acquisition lock expired.",
     &ShareDelivery::expired_locks},
    {"ottla_share_dead_letters_total", "Records written to a dead-letter topic.",
     &ShareDelivery::dead_letters},
    {"ottla_share_expired_records_total", "Records given up at their ottla-expires-at.",
     &ShareDelivery::expired},
    {"ottla_share_deleted_records_total", "Unfinished records of a queue that left the log.",
     &ShareDelivery::deleted},
    {"ottla_share_waiting_records", "Records of a queue that wait, by cause.",
     &ShareDelivery::waiting_retry, "retry"},
    {{}, {}, &ShareDelivery::waiting_delay, "delay"},
    {{}, {}, &ShareDelivery::waiting_key, "key"},
    {"ottla_share_late_seconds",
     "For how long a record has been due that its queue has no capacity to read.",
     &ShareDelivery::late_seconds},
};

void write_memberships(const std::vector<GroupActivity>& shards, SeriesWriter& out) {
    out.begin("ottla_group_members", "Members of a share group or streams group.");
    for (const GroupActivity& shard : shards) {
        for (const broker::GroupMembership& one : shard.memberships) {
            out.line(label("group", one.group) + "," + label("type", one.type) + "," +
                         label("state", one.state),
                     one.members);
        }
    }
    out.begin("ottla_streams_tasks", "Tasks that the members of a streams group have, by role.");
    for (const GroupActivity& shard : shards) {
        for (const broker::GroupMembership& one : shard.memberships) {
            if (one.type != "streams") continue;
            out.line(label("group", one.group) + "," + label("role", "active"), one.active_tasks);
            out.line(label("group", one.group) + "," + label("role", "standby"), one.standby_tasks);
        }
    }
}

Task<std::vector<GroupActivity>> group_activity(ShardMonitor& monitor) {
    std::vector<Task<GroupActivity>> calls;
    for (uint32_t index = 0; index < monitor.router().count(); ++index) {
        auto work = [](ShardMonitor& there) { return there.groups().activity(); };
        calls.push_back(monitor.on(ShardIndex{index}, work));
    }
    co_return co_await when_all(monitor.runtime(), std::move(calls));
}

std::vector<broker::GroupPosition> positions_in(const std::vector<GroupActivity>& shards) {
    std::vector<broker::GroupPosition> positions;
    for (const GroupActivity& shard : shards)
        positions.insert(positions.end(), shard.share_positions.begin(),
                         shard.share_positions.end());
    return positions;
}

}  // namespace

Task<std::vector<broker::GroupPosition>> share_positions(ShardMonitor& monitor) {
    const std::vector<GroupActivity> shards = co_await group_activity(monitor);
    co_return positions_in(shards);
}

Task<std::vector<broker::GroupPosition>> write_group_metrics(ShardMonitor& monitor,
                                                             SeriesWriter& out) {
    const std::vector<GroupActivity> shards = co_await group_activity(monitor);
    write_memberships(shards, out);
    server::Slices slices;
    // By partition, because a sum would fall when one partition moves to another leader.
    for (const DeliveryMetric& metric : kDeliveryMetrics) {
        if (!metric.name.empty()) out.begin(metric.name, metric.help);
        const std::string cause = metric.cause.empty() ? "" : "," + label("cause", metric.cause);
        for (const GroupActivity& shard : shards) {
            for (const ShareDelivery& one : shard.deliveries) {
                if (slices.is_over()) co_await monitor.runtime().yield();
                if (one.*metric.value < 0) continue;
                out.line(label("group", one.group) + "," + label("topic", one.topic) + "," +
                             label("partition", std::to_string(one.partition.value())) + cause,
                         static_cast<uint64_t>(one.*metric.value));
            }
        }
    }
    co_return positions_in(shards);
}

}  // namespace ottla::admin
