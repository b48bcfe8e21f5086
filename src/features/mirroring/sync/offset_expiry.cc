// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/offset_expiry.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace ottla::mirroring {

void OffsetExpiry::note(const std::string& id, const GroupPositions& positions, bool is_first) {
    GroupStatus& group = state_.groups[id];
    if (positions == *group.at_source) return;
    const Instant now = destination_.now();
    std::map<Uuid, Instant>& committed_at = committed_at_[id];
    for (const auto& [key, offset] : positions) {
        if (!is_first && position_in(*group.at_source, key) != offset)
            committed_at[key.topic_id] = now;
    }
    std::erase_if(committed_at,
                  [now](const auto& one) { return now - one.second >= kMinOffsetsRetention; });
    GroupPositions dropped = *group.at_source;
    std::erase_if(dropped,
                  [&](const auto& one) { return position_in(positions, one.first) != kNoOffset; });
    const bool has_stale = !group.stale->empty() || group.needs_comparison;
    if (!has_stale) group.has_expired = false;
    if (dropped.empty()) return;
    const auto is_recent = [&](const auto& one) {
        return committed_at.contains(one.first.topic_id);
    };
    const bool may_have_expired =
        (group.stale->empty() || group.has_expired) && std::ranges::none_of(dropped, is_recent);
    group.has_expired =
        may_have_expired && now - group.idle_since.value_or(now) >= kMinOffsetsRetention;
    if (may_have_expired && !group.has_expired) undecided_[id] = std::move(dropped);
}

Task<> OffsetExpiry::judge(const SourceMetadata& cluster) {
    std::erase_if(committed_at_,
                  [this](const auto& one) { return !state_.groups.contains(one.first); });
    const auto undecided = std::exchange(undecided_, {});
    std::map<PartitionKey, TopicPartition> names;
    for (const auto& [id, dropped] : undecided) {
        for (const auto& [key, offset] : dropped) {
            const metadata::TopicPtr topic = destination_.image().topic(key.topic_id);
            if (topic) names.try_emplace(key, TopicPartition{topic->name, key.index});
        }
    }
    if (names.empty()) co_return;
    std::vector<TopicPartition> wanted;
    wanted.reserve(names.size());
    for (const auto& [key, name] : names) wanted.push_back(name);
    const int64_t day_ago = destination_.runtime().wall_time().value() -
                            (kMinOffsetsRetention / std::chrono::milliseconds(1));
    const auto first_new = co_await source_.offsets(cluster, wanted, std::max<int64_t>(day_ago, 0));
    const auto is_old = [&](const auto& one) {
        const auto name = names.find(one.first);
        const auto first = name == names.end() ? first_new.end() : first_new.find(name->second);
        return first != first_new.end() &&
               (first->second == kNoOffset || one.second <= first->second);
    };
    for (const auto& [id, dropped] : undecided) {
        const auto group = state_.groups.find(id);
        if (group != state_.groups.end())
            group->second.has_expired = std::ranges::all_of(dropped, is_old);
    }
}

}  // namespace ottla::mirroring
