// SPDX-License-Identifier: Apache-2.0
#include "node/membership/usage_reports.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/process_stats.h"
#include "base/settings/balancer.h"
#include "config/node_facts.h"
#include "controller/balancer/usage.h"
#include "controller/placement.h"
#include "metadata/trash.h"
#include "node/membership/traffic_meter.h"
#include "ottla/workers.h"

namespace ottla::node {

namespace {

/// While replicas move, and between two looks at whether a report is due.
constexpr Duration kBusyReportInterval = std::chrono::seconds(2);

using DirectoryUses = std::vector<storage::DirectoryUse>;

Task<DirectoryUses> directory_uses(broker::Shard& shard) { co_return shard.store().uses(); }

balancer::UsageReport replica_sizes(const DirectoryUses& uses,
                                    const metadata::MetadataImage& image) {
    std::set<balancer::PartitionId> moving;
    for (const metadata::BalancerMove& move : metadata::running_moves(image))
        moving.emplace(move.topic, move.partition);
    balancer::UsageReport report;
    decltype(report.replicas) others;
    for (const storage::DirectoryUse& use : uses) {
        for (const storage::LogUse& log : use.logs) {
            const metadata::TopicPtr topic = image.topic(log.name.topic);
            if (!topic || log.is_copy) continue;
            (moving.contains({topic->id, log.name.partition}) ? report.replicas : others)
                .push_back(
                    {topic->id, log.name.partition.value(), static_cast<int64_t>(log.bytes)});
        }
    }
    std::ranges::sort(others, {}, [](const auto& one) {
        return std::tuple(-one.bytes, one.topic_id, one.partition);
    });
    const size_t listed = std::min(others.size(), balancer::Usage::kLargestReplicas);
    std::ranges::copy(std::span(others).first(listed), std::back_inserter(report.replicas));
    for (const auto& one : std::span(others).subspan(listed)) report.average_bytes += one.bytes;
    report.average_bytes /= static_cast<int64_t>(std::max<size_t>(others.size() - listed, 1));
    return report;
}

/// How the trash of this broker differs from what the metadata says about it.
void add_trash(const broker::TrashListing& listing,
               const metadata::MetadataImage& image,
               BrokerId self,
               balancer::UsageReport& report) {
    const auto add = [&report](auto& list, auto entry) {
        const bool is_full = list.size() == balancer::Usage::kLargestReplicas;
        if (!is_full) list.push_back(std::move(entry));
        report.is_trash_truncated = report.is_trash_truncated || is_full;
    };
    const metadata::Broker* const registered = image.broker(self);
    if (registered == nullptr) return;
    using Heartbeat = protocol::BrokerHeartbeatRequest;
    for (const auto& topic : listing) {
        std::set<int32_t> complete;
        for (const auto& log : topic.logs) {
            if (!controller::serves(*registered, log.directory)) continue;
            if (log.is_complete) complete.insert(log.partition);
            if (topic.state == std::to_underlying(TrashState::unexplained))
                add(report.set_aside,
                    Heartbeat::OttlaSetAsideLog{topic.topic_id, topic.name, log.partition,
                                                log.last_epoch, log.end_offset});
        }
        if (topic.is_busy || topic.state != std::to_underlying(TrashState::deleted)) continue;
        int32_t index = 0;
        for (const auto& partition : metadata::TrashEntry(image, topic.topic_id).partitions()) {
            if (std::ranges::count(partition.complete, self) != 0 && !complete.contains(index))
                add(report.missing_trash, Heartbeat::OttlaMissingLog{topic.topic_id, index});
            ++index;
        }
    }
}

Task<> measure_trash(broker::Shard& control, Trash& trash, balancer::UsageReport& report) {
    const broker::TrashListing listing = co_await trash.list({});
    const metadata::ImagePtr image = control.services().metadata.image_pointer();
    auto compare = [&, self = control.services().node.id] {
        add_trash(listing, *image, self, report);
        return true;
    };
    (void)co_await run_on_worker(control.runtime(), compare);
}

Task<balancer::UsageReport> measure_usage(broker::Shard& control) {
    DirectoryUses uses;
    for (uint32_t index = 0; index < control.router().count(); ++index) {
        auto work = [](broker::Shard& there) { return directory_uses(there); };
        DirectoryUses of_shard = co_await control.on(ShardIndex{index}, work);
        std::ranges::move(of_shard, std::back_inserter(uses));
    }
    const metadata::ImagePtr image = control.services().metadata.image_pointer();
    auto summarize = [&] { return replica_sizes(uses, *image); };
    balancer::UsageReport report = co_await run_on_worker(control.runtime(), summarize);
    std::set<Uuid> measured;
    for (const storage::DirectoryUse& use : uses) {
        if (use.is_offline || !measured.insert(use.directory_id).second) continue;
        const Result<DiskSpace> result = co_await control.services().ports.files.space(use.log_dir);
        DiskSpace space = result.value_or(DiskSpace());
        if (const ProcessStats* const stats = process_stats(control.runtime())) {
            auto measure = [&] { return stats->reserved_disk_bytes(use.log_dir); };
            const uint64_t reserved = co_await run_on_worker(control.runtime(), measure);
            space.size -= std::min(space.size, reserved);
        }
        report.disks.push_back(
            {use.directory_id, static_cast<int64_t>(space.size), static_cast<int64_t>(space.free)});
    }
    co_return report;
}

}  // namespace

Task<> report_usage(Lifecycle& lifecycle,
                    broker::Shard& control,
                    server::Frontend& frontend,
                    Membership& membership,
                    Trash& trash) {
    const Gate::Pass inside = lifecycle.background().enter();
    const broker::MetadataView& view = control.services().metadata;
    std::optional<Instant> last_report;
    TrafficMeter traffic(frontend);
    bool was_busy = false;
    bool was_shrinking = false;
    while (inside && !lifecycle.is_stopping()) {
        const Duration interval =
            std::chrono::milliseconds(view.settings().number(setting::kOttlaBalancerIntervalMs));
        const bool is_busy = view.image().config_value(metadata::ResourceType::broker, "",
                                                       metadata::kBalancerMoves) != nullptr;
        const Instant now = control.runtime().now();
        const bool is_shrinking = !metadata::decommissioned_brokers(view.image()).empty();
        const bool has_changed = std::exchange(was_shrinking, is_shrinking) != is_shrinking;
        const bool is_due = std::exchange(was_busy, is_busy) || is_busy || has_changed ||
                            !last_report || now >= *last_report + interval;
        if (is_due && view.image().brokers.size() > 1) {
            last_report = now;
            TrafficMeter::Rates rates = co_await traffic.measure(interval);
            balancer::UsageReport report = co_await measure_usage(control);
            if (is_shrinking) co_await measure_trash(control, trash, report);
            report.has_traffic = true;
            report.traffic = std::move(rates);
            membership.report_usage(std::move(report));
            membership.beat_now();
        }
        if (!lifecycle.is_stopping())
            co_await lifecycle.sleep_for(std::min(interval, kBusyReportInterval));
    }
}

}  // namespace ottla::node
