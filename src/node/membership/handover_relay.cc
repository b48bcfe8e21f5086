// SPDX-License-Identifier: Apache-2.0
#include "node/membership/handover_relay.h"

#include <chrono>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

namespace ottla::node {
namespace {

using replication::HandoverList;
using HandoverReports = std::vector<replication::HandoverReport>;

constexpr Duration kReportInterval = std::chrono::milliseconds(5);
/// Without a response for this long, no controller is waiting for a report.
constexpr Duration kMaxListAge = std::chrono::seconds(2);

/// Each shard's part of the list.
std::vector<std::optional<HandoverList>> split_by_owner(std::optional<HandoverList> list,
                                                        const broker::ShardRouter& router) {
    if (!list) return std::vector<std::optional<HandoverList>>(router.count());
    const auto partitions = std::exchange(list->partitions, {});
    std::vector<std::optional<HandoverList>> parts(router.count(), list);
    for (const auto& one : partitions) {
        const ShardIndex owner = router.owner_of({one.topic_id, PartitionIndex{one.partition}});
        parts[owner.value()]->partitions.push_back(one);
    }
    return parts;
}

Task<HandoverReports> exchange_with_shards(broker::Shard& control,
                                           std::optional<HandoverList> list) {
    std::vector<std::optional<HandoverList>> parts =
        split_by_owner(std::move(list), control.router());
    std::vector<Task<HandoverReports>> calls;
    for (uint32_t index = 0; index < parts.size(); ++index) {
        auto work = [part = std::move(parts[index])](broker::Shard& there) mutable {
            return there.report_handovers(std::move(part));
        };
        calls.push_back(control.on(ShardIndex{index}, std::move(work)));
    }
    auto all = when_all(control.runtime(), std::move(calls));
    std::vector<HandoverReports> results = co_await std::move(all);
    HandoverReports reports;
    for (HandoverReports& some : results) std::ranges::move(some, std::back_inserter(reports));
    co_return reports;
}

}  // namespace

Task<> relay_handovers(Lifecycle& lifecycle, broker::Shard& control, Membership& membership) {
    const Gate::Pass pass = lifecycle.background().enter();
    Runtime& runtime = lifecycle.runtime();
    Instant reports_until;
    while (pass && !lifecycle.is_stopping()) {
        const Instant began = runtime.now();
        std::optional<HandoverList> list = membership.take_handovers();
        if (!list && began >= reports_until) {
            (void)co_await membership.handovers_listed().wait();
            continue;
        }
        if (list) reports_until = list->partitions.empty() ? began : began + kMaxListAge;
        HandoverReports reports = co_await exchange_with_shards(control, std::move(list));
        membership.report_handovers(std::move(reports));
        // With many partitions it rests for longer than it has worked.
        (void)co_await runtime.sleep_for(kReportInterval + (runtime.now() - began));
    }
}

}  // namespace ottla::node
