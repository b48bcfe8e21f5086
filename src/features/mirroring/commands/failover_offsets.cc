// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/commands/failover_offsets.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/backoff.h"
#include "base/printable.h"
#include "base/time_slice.h"
#include "features/mirroring/sync/plan.h"

namespace ottla::mirroring {
namespace {

/// By group, the topics in which it lacks an offset that it has at the source.
using MissingOffsets = std::map<std::string, std::set<Uuid>>;

std::vector<broker::MirroredGroup> groups_named(const MissingOffsets& ids) {
    std::vector<broker::MirroredGroup> groups;
    groups.reserve(ids.size());
    for (const auto& [id, topics] : ids) groups.push_back({id});
    return groups;
}

Offsets failed_over_starts(const MirrorEntry& entry, const Topics& topics, const Survey& survey) {
    Offsets starts;
    for (const metadata::TopicPtr& topic : topics) {
        if (!entry.of(topic->id).contains(kFailedOver)) continue;
        for (const auto& [index, partition] : topic->partitions) {
            const auto status = survey.find({topic->id, index});
            if (status != survey.end() && status->second.log_start != kNoOffset)
                starts[status->first] = status->second.log_start;
        }
    }
    return starts;
}

std::vector<broker::MirroredOffset> plan_raise(const Offsets& starts,
                                               const std::vector<broker::LocalOffset>& local,
                                               const std::set<Uuid>& missing) {
    Offsets wanted;
    for (const Uuid& topic : missing) {
        for (auto at = starts.lower_bound({topic, PartitionIndex{0}});
             at != starts.end() && at->first.topic_id == topic; ++at)
            wanted.insert(*at);
    }
    for (const broker::LocalOffset& one : local) {
        wanted.erase(one.partition);
        const auto start = starts.find(one.partition);
        if (one.is_mirrored && start != starts.end() && one.offset < start->second)
            wanted.insert(*start);
    }
    std::vector<broker::MirroredOffset> offsets;
    offsets.reserve(wanted.size());
    for (const auto& [key, start] : wanted) offsets.push_back({key, start});
    return offsets;
}

/// It removes the groups that are done from `left`.
Task<> try_raise(Destination& destination,
                 const std::string& mirror,
                 const Offsets& starts,
                 MissingOffsets& left,
                 RaisedGroups& outcome) {
    constexpr Duration kReadTimeout = std::chrono::seconds(3);
    outcome.status = {};
    const auto has_succeeded = [&](const std::string& id, const CommitResult& result) {
        if (result.is_unsupported) {
            outcome.unsupported.insert(id);
            left.erase(id);
        } else if (!result.error.empty()) {
            outcome.status = fail(ErrorCode::coordinator_not_available,
                                  fmt::format("group {}: {}", in_quotes(id), result.error));
        }
        return result.error.empty();
    };
    const auto read = co_await destination.read_offsets(mirror, groups_named(left), kReadTimeout);
    std::vector<broker::MirroredGroup> low;
    TimeSlice slice(destination.runtime());
    for (const auto& [id, result] : read) {
        if (slice.is_over()) co_await slice.yield();
        if (!has_succeeded(id, result)) continue;
        auto offsets = plan_raise(starts, result.offsets, left.at(id));
        // What an earlier attempt has written is readable before it is committed, and a raise waits for that.
        if (offsets.empty() && !outcome.raised.contains(id)) {
            left.erase(id);
        } else {
            // The change may take effect even if its response is lost.
            outcome.raised.insert(id);
            low.push_back({id, false, std::move(offsets)});
        }
    }
    const auto raised = co_await destination.raise_offsets(mirror, std::move(low));
    for (const auto& [id, result] : raised) {
        if (has_succeeded(id, result)) left.erase(id);
    }
}

}  // namespace

Task<> read_local_offsets(Destination& destination, std::string mirror, SyncState& sync) {
    constexpr Duration kTimeout = std::chrono::milliseconds(500);
    MissingOffsets ids;
    for (const auto& [id, name] : stored_group_names(MirrorEntry(destination.image(), mirror)))
        ids.try_emplace(id);
    for (const auto& [id, group] : sync.groups) {
        if (group.is_share) ids.erase(id);
        if (!group.is_share) ids.try_emplace(id);
    }
    const auto results =
        co_await destination.read_offsets(std::move(mirror), groups_named(ids), kTimeout);
    TimeSlice slice(destination.runtime());
    for (const auto& [id, result] : results) {
        if (slice.is_over()) co_await slice.yield();
        if (result.error.empty()) sync.groups[id].set_local(result.offsets);
    }
}

Task<RaisedGroups> raise_to_log_starts(Destination& destination,
                                       std::string mirror,
                                       const Topics& topics,
                                       const Survey& survey,
                                       const Findings& findings,
                                       Instant deadline) {
    const Offsets starts =
        failed_over_starts(MirrorEntry(destination.image(), mirror), topics, survey);
    MissingOffsets left;
    if (std::ranges::any_of(starts, [](const auto& one) { return one.second > Offset{0}; })) {
        for (const auto& [id, name] : stored_group_names(MirrorEntry(destination.image(), mirror)))
            left.try_emplace(id);
    }
    for (const Finding& one : findings) {
        if (one.kind == finding_kind::kGroupBeforeStart) left.try_emplace(one.group);
        if (one.kind != finding_kind::kGroupWithoutOffset) continue;
        if (const metadata::TopicPtr topic = destination.image().topic(one.topic))
            left[one.group].insert(topic->id);
    }
    RaisedGroups outcome;
    for (Backoff backoff(destination.runtime(), kDefaultBackoff); !left.empty();) {
        co_await try_raise(destination, mirror, starts, left, outcome);
        if (left.empty() || !backoff.has_time(deadline)) break;
        (void)co_await backoff.sleep();
    }
    co_return outcome;
}

}  // namespace ottla::mirroring
