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

}  // namespace

std::set<std::string> GroupSync::known() const {
    std::set<std::string> names = mirror_.plain_names("groups.include", mirror_.groups);
    for (const auto& [id, name] : stored_names()) names.insert(id);
    for (const auto& [id, group] : state_.groups) names.insert(id);
    return names;
}

Task<> GroupSync::learn(const SourceGroups& source, const OffsetReading& reading) {
    const Instant last_read_at = state_.groups_read_at.value_or(kLongAgo);
    if (source.status) {
        state_.groups_read_at = reading.began;
        std::erase_if(state_.groups,
                      [&](const auto& one) { return !source.groups.contains(one.first); });
    }
    for (auto& [id, group] : state_.groups) group.is_unread = !source.groups.contains(id);
    TimeSlice slice(destination_.runtime());
    for (const broker::MirroredGroup& group : reading.groups) {
        if (slice.is_over()) co_await slice.yield();
        GroupStatus& status = state_.groups[group.id];
        status.is_share = group.is_share;
        auto positions = positions_of(group);
        // A partition that is new to the list may only have been added to the mirror.
        const auto has_moved = [&positions](const auto& before) {
            const Offset now = position_in(*positions, before.first);
            return now != kNoOffset && now != before.second;
        };
        if (std::ranges::any_of(*status.at_source, has_moved)) status.changed_at = reading.at;
        if (*positions != *status.at_source) status.changed_after = last_read_at;
        status.at_source = *positions == *status.stored ? status.stored : std::move(positions);
    }
    for (const auto& [id, group] : source.groups) {
        if (!group.unstable_topics.empty() || state_.groups.contains(id))
            state_.groups[id].unstable_topics = group.unstable_topics;
    }
    std::erase_if(state_.groups, [](const auto& one) {
        return one.second.at_source->empty() && one.second.unstable_topics.empty();
    });
    co_await store_names(source, reading);
}

Task<> GroupSync::store_names(const SourceGroups& source, const OffsetReading& reading) {
    const auto stored = stored_names();
    std::map<Uuid, MirrorChange::Item> changes;
    size_t count = 0;
    for (const auto& [id, name] : stored) {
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
    const auto is_copied = [this](const std::string& id) {
        const auto group = state_.groups.find(id);
        if (group == state_.groups.end() || !group->second.is_share ||
            group->second.state == GroupStatus::State::moved)
            return false;
        return std::ranges::any_of(*group->second.at_source, [this](const auto& one) {
            const metadata::TopicPtr topic = destination_.image().topic(one.first.topic_id);
            return topic && MirroredTopic(destination_.image(), topic->name).is_read_only();
        });
    };
    std::erase_if(settings_, [&](const auto& one) { return !is_copied(one.first); });
    std::erase_if(differences_, [&](const auto& one) { return !is_copied(one.first); });
    std::vector<std::string> ids;
    for (auto at = state_.groups.upper_bound(of_all ? "" : last_read_);
         at != state_.groups.end() && (of_all || ids.size() < kGroupsPerRequest); ++at) {
        if (is_copied(at->first)) ids.push_back(at->first);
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
