// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/group_sync.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/printable.h"
#include "base/time_slice.h"
#include "base/uuid.h"
#include "ottla/log.h"

namespace ottla::mirroring {
namespace {

constexpr size_t kMaxChanges = 1000;
constexpr size_t kMaxIdBytes = 1000;

Items named_items(std::map<Uuid, MirrorChange::Item> changes) {
    Items items;
    for (auto& [topic, item] : changes) {
        item.name = to_string(topic);
        items.push_back(std::move(item));
    }
    return items;
}

std::shared_ptr<const GroupPositions> positions_of(const broker::MirroredGroup& group) {
    GroupPositions positions;
    positions.reserve(group.offsets.size());
    for (const broker::MirroredOffset& one : group.offsets)
        positions.emplace_back(one.partition, one.offset);
    std::ranges::sort(positions);
    return std::make_shared<const GroupPositions>(std::move(positions));
}

bool is_copied(const MetadataImage& image, const PartitionKey& key) {
    const metadata::TopicPtr topic = image.topic(key.topic_id);
    return topic && MirroredTopic(image, topic->name).is_read_only();
}

bool has_other_partition(const GroupPositions& some, const GroupPositions& all) {
    return std::ranges::any_of(
        some, [&all](const auto& one) { return position_in(all, one.first) == kNoOffset; });
}

/// `last_read_at`: when the reading before this one began.
void set_source_positions(GroupStatus& group,
                          std::shared_ptr<const GroupPositions> positions,
                          Instant now,
                          Instant last_read_at) {
    // A partition that is new to the list may only have been added to the mirror.
    const auto has_moved = [&positions](const auto& before) {
        const Offset offset = position_in(*positions, before.first);
        return offset != kNoOffset && offset != before.second;
    };
    if (std::ranges::any_of(*group.at_source, has_moved)) group.changed_at = now;
    if (*positions != *group.at_source) group.changed_after = last_read_at;
    if (!group.idle_since) group.needs_comparison = true;
    if (!group.idle_since || !std::ranges::includes(*group.at_source, *positions))
        group.idle_since = now;
    if (has_other_partition(*group.at_source, *positions)) group.needs_comparison = true;
    group.at_source = *positions == *group.stored ? group.stored : std::move(positions);
}

/// Whether its name has to outlast a takeover, although the source does not have the group.
bool may_be_stale(const GroupStatus& group) {
    return group.needs_comparison || (!group.stale->empty() && !group.has_expired);
}

}  // namespace

std::set<std::string> GroupSync::known() const {
    std::set<std::string> names = mirror_.plain_names("groups.include", mirror_.groups);
    for (const auto& [id, name] : stored_names()) names.insert(id);
    for (const auto& [id, group] : state_.groups) names.insert(id);
    return names;
}

Task<> GroupSync::learn(const SourceGroups& source,
                        const SourceMetadata& cluster,
                        const OffsetReading& reading) {
    const Instant last_read_at = state_.groups_read_at.value_or(kLongAgo);
    if (source.status) {
        state_.groups_read_at = reading.began;
        for (const auto& [id, name] : stored_names()) state_.groups.try_emplace(id);
        std::erase_if(state_.groups, [this](const auto& one) {
            return !mirror_.groups.include || !mirror_.groups.matches(one.first);
        });
    }
    for (auto& [id, group] : state_.groups)
        group.is_unread = !source.status && !source.groups.contains(id);
    const auto set_positions = [&](const std::string& id, auto positions) {
        expiry_.note(id, *positions, last_read_at == kLongAgo);
        set_source_positions(state_.groups[id], std::move(positions), reading.at, last_read_at);
    };
    TimeSlice slice(destination_.runtime());
    std::set<std::string_view> with_offsets;
    for (const broker::MirroredGroup& group : reading.groups) {
        if (slice.is_over()) co_await slice.yield();
        state_.groups[group.id].is_share = group.is_share;
        set_positions(group.id, positions_of(group));
        with_offsets.insert(group.id);
    }
    for (auto& [id, group] : state_.groups) {
        if (!source.status || with_offsets.contains(id)) continue;
        const auto theirs = source.groups.find(id);
        if (theirs != source.groups.end() && !theirs->second.unstable_topics.empty()) continue;
        group.unstable_topics.clear();
        // A group whose input is promoted stays known, because it can still get ahead of its output.
        auto kept = std::make_shared<GroupPositions>(*group.at_source);
        std::erase_if(*kept, [&](const auto& one) {
            return theirs == source.groups.end() || is_copied(destination_.image(), one.first);
        });
        set_positions(id, std::move(kept));
    }
    for (const auto& [id, group] : source.groups) {
        if (!group.unstable_topics.empty() || state_.groups.contains(id))
            state_.groups[id].unstable_topics = group.unstable_topics;
    }
    co_await expiry_.judge(cluster);
    if (source.status) co_await find_stale();
    std::erase_if(state_.groups, [](const auto& one) {
        const GroupStatus& group = one.second;
        return group.at_source->empty() && group.unstable_topics.empty() && group.stale->empty() &&
               !group.needs_comparison;
    });
    co_await store_names(source, reading);
}

Task<> GroupSync::find_stale() {
    std::vector<broker::MirroredGroup> wanted;
    for (const auto& [id, group] : state_.groups) {
        if (!group.needs_comparison && group.stale->empty()) continue;
        broker::MirroredGroup& one = wanted.emplace_back(id, group.is_share);
        if (!group.is_share) continue;
        std::map<PartitionKey, Offset> known(group.stored->begin(), group.stored->end());
        known.insert(group.stale->begin(), group.stale->end());
        known.insert(group.at_source->begin(), group.at_source->end());
        for (const auto& [key, offset] : known) one.offsets.push_back({key, offset});
    }
    std::vector<broker::MirroredGroup> unknown = co_await compare(std::move(wanted));
    if (unknown.empty()) co_return;
    // The source no longer tells their type, so they may be share groups, unless those have moved here.
    const auto stored = stored_names();
    std::erase_if(unknown, [&](const broker::MirroredGroup& one) {
        const auto name = stored.find(one.id);
        const bool is_candidate =
            name != stored.end() &&
            GroupMark::parse(name->second.mark).state != GroupStatus::State::moved;
        state_.groups[one.id].needs_comparison = is_candidate;
        state_.groups[one.id].is_share = is_candidate;
        return !is_candidate;
    });
    (void)co_await compare(std::move(unknown));
}

Task<std::vector<broker::MirroredGroup>> GroupSync::compare(
    std::vector<broker::MirroredGroup> groups) {
    constexpr Duration kTimeout = std::chrono::seconds(2);
    const auto results =
        co_await destination_.read_offsets(mirror_.name, std::move(groups), kTimeout);
    std::vector<broker::MirroredGroup> unknown;
    TimeSlice slice(destination_.runtime());
    for (const auto& [id, result] : results) {
        if (slice.is_over()) co_await slice.yield();
        if (!result.error.empty() && !result.is_unsupported) continue;
        GroupStatus& group = state_.groups[id];
        group.needs_comparison = false;
        group.stale = std::make_shared<const GroupPositions>(stale_among(result.offsets, group));
        if (!group.is_share && result.offsets.empty() && group.at_source->empty() &&
            group.stored->empty() && group.unstable_topics.empty())
            unknown.emplace_back(id, /*is_share=*/true);
    }
    co_return unknown;
}

GroupPositions GroupSync::stale_among(const std::vector<broker::LocalOffset>& local,
                                      const GroupStatus& group) const {
    const bool has_moved = group.is_share
                               ? group.state == GroupStatus::State::moved
                               : !std::ranges::all_of(local, &broker::LocalOffset::is_mirrored);
    if (has_moved) return {};
    GroupPositions stale;
    for (const broker::LocalOffset& one : local) {
        const metadata::TopicPtr topic = destination_.image().topic(one.partition.topic_id);
        // The source leaves out the offsets of a topic that it hides, and those in an open transaction.
        if (position_in(*group.at_source, one.partition) == kNoOffset &&
            is_copied(destination_.image(), one.partition) &&
            state_.source_topics.contains(topic->id) &&
            std::ranges::count(group.unstable_topics, topic->name) == 0)
            stale.emplace_back(one.partition, one.offset);
    }
    std::ranges::sort(stale);
    return stale;
}

Task<> GroupSync::store_names(const SourceGroups& source, const OffsetReading& reading) {
    const auto stored = stored_names();
    std::map<Uuid, MirrorChange::Item> changes;
    size_t count = 0;
    for (const auto& [id, name] : stored) {
        const auto group = state_.groups.find(id);
        if (group != state_.groups.end() && may_be_stale(group->second)) continue;
        if (source.status && !source.groups.contains(id) && ++count <= kMaxChanges)
            changes[name.topic].removed.push_back(std::string(kGroupKeyPrefix) + id);
    }
    for (const broker::MirroredGroup& group : reading.groups) {
        if (!stored.contains(group.id) && group.id.size() <= kMaxIdBytes && ++count <= kMaxChanges)
            changes[group.offsets.front().partition.topic_id].values.emplace(
                std::string(kGroupKeyPrefix) + group.id, "");
    }
    if (!changes.empty())
        (void)co_await destination_.change(mirror_, Operation::note,
                                           named_items(std::move(changes)));
}

Task<Status> GroupSync::mark_all_ahead() {
    const bool was_ahead = has_ahead();
    for (auto& [id, group] : state_.groups) {
        if (group.state == GroupStatus::State::mirrored) group.state = GroupStatus::State::ahead;
    }
    if (!has_ahead()) co_return Status();
    if (!was_ahead) log_ahead();
    co_return co_await store_marks(false);
}

bool GroupSync::has_ahead() const {
    return std::ranges::any_of(state_.groups, [](const auto& one) {
        return one.second.state == GroupStatus::State::ahead;
    });
}

void GroupSync::log_ahead() const {
    destination_.services().log.write(
        LogLevel::warning,
        fmt::format("mirror {}: group offsets are ahead of the copied records", mirror_.name));
}

bool GroupSync::has_marks() const {
    return std::ranges::any_of(stored_names(),
                               [](const auto& one) { return !one.second.mark.empty(); });
}

Task<Status> GroupSync::store_marks(bool has_caught_up) {
    using State = GroupStatus::State;
    const auto stored = stored_names();
    std::vector<std::pair<std::string, StoredGroupName>> wanted;
    for (const auto& [id, name] : stored) {
        const auto group = state_.groups.find(id);
        std::string mark = name.mark;
        if (group == state_.groups.end()) {
            if (has_caught_up || GroupMark::parse(mark).state == State::moved) mark.clear();
        } else if (group->second.state != State::waiting) {
            mark = GroupMark{group->second.state, group->second.is_share}.text();
        }
        if (mark != name.mark)
            wanted.emplace_back(id, StoredGroupName{name.topic, std::move(mark)});
    }
    for (const auto& [id, group] : state_.groups) {
        std::string mark = GroupMark{group.state, group.is_share}.text();
        if (mark.empty() || stored.contains(id) || id.size() > kMaxIdBytes ||
            group.at_source->empty())
            continue;
        wanted.emplace_back(id, StoredGroupName{group.at_source->front().first.topic_id, mark});
    }
    for (size_t at = 0; at < wanted.size(); at += kMaxChanges) {
        std::map<Uuid, MirrorChange::Item> changes;
        for (size_t i = at; i < std::min(at + kMaxChanges, wanted.size()); ++i) {
            const auto& [id, name] = wanted[i];
            changes[name.topic].values[std::string(kGroupKeyPrefix) + id] = name.mark;
        }
        CO_TRY_STATUS(co_await destination_.change(mirror_, Operation::note,
                                                   named_items(std::move(changes))));
    }
    co_return Status();
}

Task<Status> GroupSync::commit(OffsetReading reading, const Survey& survey, bool is_ahead) {
    using State = GroupStatus::State;
    const Instant read_at = reading.at;
    std::vector<broker::MirroredGroup> groups =
        plan_offsets(destination_.image(), std::move(reading), survey);
    const bool was_ahead = has_ahead();
    std::map<std::string, std::shared_ptr<const GroupPositions>> sent;
    std::set<std::string> idle;
    TimeSlice slice(destination_.runtime());
    for (const broker::MirroredGroup& group : groups) {
        if (slice.is_over()) co_await slice.yield();
        GroupStatus& status = state_.groups[group.id];
        // The same offsets were stored when all their output had arrived.
        const auto positions = positions_of(group);
        const bool is_idle = status.state == State::mirrored &&
                             *status.stored == *status.at_source &&
                             std::ranges::includes(*status.stored, *positions);
        if (is_idle) idle.insert(group.id);
        // The source may have dropped them while they waited.
        if (has_other_partition(*positions, *status.at_source)) status.needs_comparison = true;
        sent[group.id] = is_idle && is_ahead ? status.stored : positions;
        // A failover must know it even if the response has not arrived.
        if (is_ahead && !is_idle && status.state != State::moved) status.state = State::ahead;
    }
    if (!was_ahead && has_ahead()) log_ahead();
    if (is_ahead) CO_TRY_STATUS(co_await store_marks(false));
    const auto results = co_await destination_.commit(mirror_.name, std::move(groups));
    Status status;
    std::vector<broker::MirroredGroup> moved;
    for (const auto& [id, result] : results) {
        GroupStatus& group = state_.groups[id];
        group.error = result.error;
        if (!result.error.empty()) {
            status = fail(ErrorCode::would_block,
                          fmt::format("group {}: {}", in_quotes(id), result.error));
            continue;
        }
        group.state = is_ahead && !idle.contains(id) ? State::ahead : State::mirrored;
        group.read_at = read_at;
        if (result.has_moved) {
            group.state = State::moved;
            broker::MirroredGroup& wanted = moved.emplace_back(id, group.is_share);
            for (const auto& [key, offset] : *group.at_source)
                wanted.offsets.push_back({key, offset});
            continue;
        }
        group.stored = *sent.at(id) == *group.at_source ? group.at_source : sent.at(id);
        group.is_stored_exact = false;
        group.committed_here.clear();
    }
    const Status read = co_await read_moved(std::move(moved));
    if (!read) status = read;
    for (auto& [id, group] : state_.groups) {
        if (!is_ahead && group.state == State::ahead && !sent.contains(id))
            group.state = State::mirrored;
    }
    const Status marked = co_await store_marks(!is_ahead);
    co_return status ? marked : status;
}

Task<Status> GroupSync::read_moved(std::vector<broker::MirroredGroup> groups) {
    const auto results = co_await destination_.read_offsets(mirror_.name, std::move(groups),
                                                            std::chrono::seconds(15));
    Status status;
    TimeSlice slice(destination_.runtime());
    for (const auto& [id, result] : results) {
        if (slice.is_over()) co_await slice.yield();
        if (result.error.empty()) {
            state_.groups[id].set_local(result.offsets);
        } else if (!result.is_unsupported) {
            status = fail(ErrorCode::would_block,
                          fmt::format("group {}: {}", in_quotes(id), result.error));
        }
    }
    co_return status;
}

Task<Status> GroupSync::copy_settings(bool of_all) {
    constexpr size_t kGroupsPerRequest = 100;
    const auto follows = [this](const std::string& id) {
        const auto group = state_.groups.find(id);
        if (group == state_.groups.end() || !group->second.is_share ||
            group->second.state == GroupStatus::State::moved)
            return false;
        return std::ranges::any_of(*group->second.at_source, [this](const auto& one) {
            return is_copied(destination_.image(), one.first);
        });
    };
    std::erase_if(settings_, [&](const auto& one) { return !follows(one.first); });
    std::erase_if(differences_, [&](const auto& one) { return !follows(one.first); });
    std::vector<std::string> ids;
    for (auto at = state_.groups.upper_bound(of_all ? "" : last_read_);
         at != state_.groups.end() && (of_all || ids.size() < kGroupsPerRequest); ++at) {
        if (follows(at->first)) ids.push_back(at->first);
    }
    last_read_ = ids.size() == kGroupsPerRequest ? ids.back() : "";
    for (size_t at = 0; at < ids.size(); at += kGroupsPerRequest)
        CO_TRY_STATUS(co_await copy_settings_of(
            std::span(ids).subspan(at, std::min(kGroupsPerRequest, ids.size() - at))));
    co_return Status();
}

Task<Status> GroupSync::copy_settings_of(std::span<const std::string> groups) {
    CO_TRY(const auto configs, co_await source_.configs(groups, client::ConfigOf::group));
    const auto note = [this](const std::string& id, std::string_view why, const char* cure) {
        differences_[id] = {fmt::format("the settings of group {} {}", in_quotes(id), why), cure};
    };
    Items items;
    for (const auto& [id, config] : configs) {
        differences_.erase(id);
        if (!config) {
            note(id, "cannot be read at the source",
                 "its user there needs DescribeConfigs on the group");
            continue;
        }
        GroupSettings plan = plan_group_settings(
            destination_.services().metadata.settings(),
            destination_.image().config(metadata::ResourceType::group, id), settings_[id], *config);
        settings_[id] = std::move(plan.at_source);
        if (!plan.differing.empty())
            note(id, fmt::format("differ from the source's in {}", fmt::join(plan.differing, ", ")),
                 "the source does not set them, or this cluster does not allow its values");
        plan.change.name = id;
        if (!plan.change.values.empty() || !plan.change.removed.empty())
            items.push_back(std::move(plan.change));
    }
    if (items.empty()) co_return Status();
    CO_TRY(const auto errors,
           co_await destination_.change(mirror_, Operation::update_groups, std::move(items)));
    for (const auto& [id, error] : errors) note(id, "are not copied: " + error.detail, "");
    co_return Status();
}

std::vector<Difference> GroupSync::differences() const {
    std::vector<Difference> all;
    all.reserve(differences_.size());
    for (const auto& [id, difference] : differences_) all.push_back(difference);
    return all;
}

}  // namespace ottla::mirroring
