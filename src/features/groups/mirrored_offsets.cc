// SPDX-License-Identifier: Apache-2.0
// The group coordinator's side of contracts/mirrored_offsets.h.
#include <set>

#include "config/internal_topic_names.h"
#include "coordinator/java_string.h"
#include "features/groups/group_coordinators.h"
#include "features/groups/membership.h"
#include "features/groups/offsets/group_offsets.h"
#include "features/groups/share/share_state_driver.h"
#include "metadata/mirrors.h"
#include "shard/metadata_view.h"

namespace ottla::broker {
namespace {

/// Null if the topic was deleted or promoted.
metadata::TopicPtr mirrored_topic(const metadata::MetadataImage& image, const PartitionKey& key) {
    metadata::TopicPtr topic = image.topic(key.topic_id);
    const bool is_mirrored = topic && topic->partition(key.index) != nullptr &&
                             metadata::MirroredTopic(image, topic->name).is_read_only();
    return is_mirrored ? topic : nullptr;
}

Task<Result<bool>> advance_share_group(ShareStateDriver& driver,
                                       metadata::ImagePtr image,
                                       PartitionKey key,
                                       const MirroredGroup& group) {
    if (image->feature("share.version") == 0)
        co_return fail(ErrorCode::unsupported_version,
                       "share groups are not enabled in this cluster");
    std::map<PartitionKey, Offset> wanted;
    std::vector<PartitionKey> keys;
    for (const MirroredOffset& one : group.offsets) {
        if (mirrored_topic(*image, one.partition) &&
            wanted.emplace(one.partition, one.offset).second)
            keys.push_back(one.partition);
    }
    const auto states = co_await driver.read_progress(group.id, std::move(keys));
    coordinator::ShareStateChange change{.kind = coordinator::ShareStateChange::Kind::alter_offsets,
                                         .group = group.id};
    bool has_moved = false;
    for (const ShareStateResult& state : states) {
        if (state.error != ErrorCode::none) co_return fail(state.error, state.message);
        const Offset offset = wanted.at(state.partition);
        has_moved = has_moved || state.start_offset > offset;
        if (state.start_offset < offset)
            change.offsets[state.partition.topic_id][state.partition.index.value()] =
                offset.value();
    }
    if (change.offsets.empty()) co_return has_moved;
    const auto done = co_await driver.apply(key, std::move(change));
    if (!done && (done.error().code == ErrorCode::non_empty_group ||
                  done.error().code == ErrorCode::group_id_not_found))
        co_return true;
    if (!done) co_return std::unexpected(done.error());
    if (!done->failures.empty()) co_return std::unexpected(done->failures.begin()->second);
    co_return has_moved;
}

WallTime adoption_time(const metadata::MetadataImage& image, const metadata::Topic& topic) {
    const metadata::MirrorEntry mirror(image, metadata::MirroredTopic(image, topic.name).mirror);
    return WallTime{
        metadata::number_in(mirror.of(topic.id), metadata::mirror_key::kAdoptedAt).value_or(0)};
}

/// Adds the offset -1 where a client has committed before the adoption, as in a drill, and the source has no offset.
void add_stale_commits(const metadata::MetadataImage& image,
                       const coordinator::GroupOffsets& offsets,
                       protocol::OffsetCommitRequest& request,
                       std::vector<WallTime>& adopted_at) {
    const auto* const stored = offsets.of(request.group_id);
    if (stored == nullptr || request.topics.empty()) return;
    const std::string mirror(metadata::MirroredTopic(image, request.topics.front().name).mirror);
    std::set<std::pair<Uuid, int32_t>> at_source;
    for (const auto& topic : request.topics) {
        for (const auto& one : topic.partitions)
            at_source.emplace(topic.topic_id, one.partition_index);
    }
    for (const auto& [name, partitions] : *stored) {
        const metadata::TopicPtr topic = image.topic(name);
        const metadata::MirroredTopic mirrored(image, name);
        if (!topic || !mirrored.is_read_only() || mirrored.mirror != mirror) continue;
        const WallTime since = adoption_time(image, *topic);
        for (const auto& [index, old] : partitions) {
            if (old.is_mirrored || old.committed_at >= since ||
                at_source.contains({topic->id, index}))
                continue;
            request.topics.push_back({topic->name, topic->id, {{index, -1, -1, ""}}});
            adopted_at.push_back(since);
        }
    }
}

Result<PartitionKey> offsets_partition(const metadata::MetadataImage& image,
                                       const std::string& group) {
    const metadata::TopicPtr topic = image.topic(kGroupTopic);
    if (!topic) return fail(ErrorCode::not_coordinator, "__consumer_offsets does not exist yet");
    return PartitionKey{topic->id, coordinator::partition_of(
                                       group, static_cast<int32_t>(topic->partitions.size()))};
}

std::vector<PartitionKey> partitions_in_mirror(const metadata::MetadataImage& image,
                                               const std::string& mirror,
                                               const coordinator::Assignment& partitions) {
    std::vector<PartitionKey> keys;
    for (const auto& [id, indexes] : partitions) {
        const metadata::TopicPtr topic = image.topic(id);
        if (!topic || metadata::MirroredTopic(image, topic->name).mirror != mirror) continue;
        for (const int32_t index : indexes) keys.push_back({id, PartitionIndex{index}});
    }
    return keys;
}

Task<Result<std::vector<LocalOffset>>> share_start_offsets(ShareStateDriver& driver,
                                                           const MirroredGroup& group,
                                                           std::vector<PartitionKey> keys) {
    for (const MirroredOffset& one : group.offsets) keys.push_back(one.partition);
    const auto states = co_await driver.read_progress(group.id, std::move(keys));
    std::vector<LocalOffset> found;
    for (const ShareStateResult& state : states) {
        if (state.error != ErrorCode::none) co_return fail(state.error, state.message);
        if (state.start_offset != kNoOffset) found.push_back({state.partition, state.start_offset});
    }
    co_return found;
}

std::vector<LocalOffset> committed_in_mirror(const metadata::MetadataImage& image,
                                             const std::string& mirror,
                                             const coordinator::GroupOffsets::ByTopic& stored) {
    std::vector<LocalOffset> found;
    for (const auto& [name, partitions] : stored) {
        const metadata::TopicPtr topic = image.topic(name);
        if (!topic || metadata::MirroredTopic(image, name).mirror != mirror) continue;
        const WallTime since = adoption_time(image, *topic);
        for (const auto& [index, one] : partitions) {
            if (one.offset >= 0 && !one.is_of_other_topic(topic->id))
                found.push_back({{topic->id, PartitionIndex{index}},
                                 Offset{one.offset},
                                 one.is_mirrored || one.committed_at < since});
        }
    }
    return found;
}

}  // namespace

Task<Result<bool>> GroupCoordinators::commit_mirrored(const MirroredGroup& group) {
    const metadata::ImagePtr image = metadata_.image_pointer();
    CO_TRY(const PartitionKey key, offsets_partition(*image, group.id));
    if (const ShardIndex owner = router().owner_of(key); owner != runtime().shard()) {
        auto work = [&group](GroupCoordinators& there) { return there.commit_mirrored(group); };
        co_return co_await on(owner, work);
    }
    if (group.is_share) co_return co_await advance_share_group(share_state(), image, key, group);
    protocol::OffsetCommitRequest request;
    request.group_id = group.id;
    std::vector<WallTime> adopted_at;
    for (const MirroredOffset& one : group.offsets) {
        if (request.topics.empty() || request.topics.back().topic_id != one.partition.topic_id) {
            const metadata::TopicPtr topic = mirrored_topic(*image, one.partition);
            if (!topic) continue;
            request.topics.push_back({topic->name, topic->id, {}});
            adopted_at.push_back(adoption_time(*image, *topic));
        }
        request.topics.back().partitions.push_back(
            {one.partition.index.value(), one.offset.value(), -1, one.metadata});
    }
    auto decide = [request, adopted_at, image, is_complete = group.is_complete](
                      coordinator::Groups& groups, coordinator::Ticket ticket,
                      coordinator::Turn step) {
        protocol::OffsetCommitRequest all = request;
        std::vector<WallTime> times = adopted_at;
        if (is_complete) add_stale_commits(*image, groups.offsets(), all, times);
        groups.commit_mirrored(ticket, all, times, /*ignores_members=*/false, step);
    };
    CO_TRY(const ErrorCode code,
           co_await ask<ErrorCode>(key, coordinator::Ticket{router().next_ticket()},
                                   std::move(decide)));
    if (code != ErrorCode::none && code != ErrorCode::non_empty_group)
        co_return fail(code, std::string(name_of(code)));
    co_return code == ErrorCode::non_empty_group;
}

Task<Result<std::vector<LocalOffset>>> GroupCoordinators::read_local(const std::string& mirror,
                                                                     const MirroredGroup& group) {
    const metadata::ImagePtr image = metadata_.image_pointer();
    CO_TRY(const PartitionKey key, offsets_partition(*image, group.id));
    if (const ShardIndex owner = router().owner_of(key); owner != runtime().shard()) {
        auto work = [&](GroupCoordinators& there) { return there.read_local(mirror, group); };
        co_return co_await on(owner, work);
    }
    if (group.is_share) {
        coordinator::Assignment all;
        auto decide = [id = group.id](coordinator::Groups& groups, coordinator::Ticket ticket,
                                      coordinator::Turn step) {
            groups.share_partitions(ticket, id, step);
        };
        if (group.offsets.empty()) {
            CO_TRY(all, co_await ask<coordinator::Assignment>(
                            key, coordinator::Ticket{router().next_ticket()}, std::move(decide)));
        }
        co_return co_await share_start_offsets(share_state(), group,
                                               partitions_in_mirror(*image, mirror, all));
    }
    const coordinator::Groups* const groups = co_await readable(key);
    if (groups == nullptr)
        co_return fail(ErrorCode::not_coordinator, "its coordinator has not loaded it yet");
    const auto* const stored = groups->offsets().of(group.id);
    if (stored == nullptr) co_return std::vector<LocalOffset>();
    co_return committed_in_mirror(*image, mirror, *stored);
}

Task<Status> GroupCoordinators::raise_mirrored(const MirroredGroup& group) {
    const metadata::ImagePtr image = metadata_.image_pointer();
    CO_TRY(const PartitionKey key, offsets_partition(*image, group.id));
    if (const ShardIndex owner = router().owner_of(key); owner != runtime().shard()) {
        auto work = [&group](GroupCoordinators& there) { return there.raise_mirrored(group); };
        co_return co_await on(owner, work);
    }
    auto decide = [group, image](coordinator::Groups& groups, coordinator::Ticket ticket,
                                 coordinator::Turn step) {
        protocol::OffsetCommitRequest request;
        request.group_id = group.id;
        std::vector<WallTime> adopted_at;
        for (const MirroredOffset& one : group.offsets) {
            const metadata::TopicPtr topic = image->topic(one.partition.topic_id);
            if (!topic) continue;
            const int32_t index = one.partition.index.value();
            const auto* old = groups.offsets().find(group.id, topic->name, index);
            if (old != nullptr && old->is_of_other_topic(topic->id)) old = nullptr;
            if (old != nullptr && old->offset >= one.offset.value()) continue;
            const std::string metadata = old != nullptr ? old->metadata : "";
            request.topics.push_back(
                {topic->name, topic->id, {{index, one.offset.value(), -1, metadata}}});
            adopted_at.push_back(adoption_time(*image, *topic));
        }
        groups.commit_mirrored(ticket, request, adopted_at, /*ignores_members=*/true, step);
    };
    CO_TRY(const ErrorCode code,
           co_await ask<ErrorCode>(key, coordinator::Ticket{router().next_ticket()},
                                   std::move(decide)));
    if (code != ErrorCode::none && code != ErrorCode::non_empty_group)
        co_return fail(code, std::string(name_of(code)));
    co_return Status();
}

}  // namespace ottla::broker
