// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/source_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"
#include "base/time_slice.h"
#include "client/offsets.h"
#include "ottla/workers.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;
using Blocks = Problem::Blocks;

std::string topic_subject(std::string_view topic) { return "topic " + in_quotes(topic, 250); }

}  // namespace

bool is_topic_subject(std::string_view subject) { return subject.starts_with("topic "); }

Task<Result<SourceSnapshot>> SourceReader::read(Groups which, const Survey& survey) {
    SourceSnapshot snapshot;
    OffsetReading& reading = snapshot.reading;
    reading.began = context_.now();
    watch_.begin_reading(reading.began);
    SourceGroups groups;
    if (which != Groups::none && context_.mirror.groups.include) {
        std::vector<std::string> names{"__consumer_offsets"};
        CO_TRY(const SourceMetadata coordinators, co_await source_.metadata(std::move(names)));
        groups = co_await source_.groups(coordinators, context_.mirror.groups, groups_.known(),
                                         which == Groups::stable);
    }
    reading.at = context_.now();
    CO_TRY(snapshot.cluster, co_await source_.metadata());
    CO_TRY(const bool has_all_topics, co_await add_topics(snapshot.cluster, survey));
    reading.lacks_topics = !has_all_topics;
    co_await read_ends(snapshot);
    watch_.end_reading(reading, context_.now());
    if (which == Groups::none) co_return snapshot;
    const metadata::ImagePtr image = context_.destination.services().metadata.image_pointer();
    auto translate = [&, name = context_.mirror.name] {
        return local_offsets(*image, name, groups);
    };
    reading.groups = co_await run_on_worker(context_.destination.runtime(), translate,
                                            groups.groups.size() > 100);
    context_.set_problem(kReadingOffsets, groups.status, Blocks::any_promotion);
    co_await groups_.learn(groups, snapshot.cluster, reading);
    co_return snapshot;
}

Task<Result<bool>> SourceReader::add_topics(const SourceMetadata& cluster, const Survey& survey) {
    CO_TRY(std::vector<NewTopic> fresh, co_await topics_.find_new(cluster));
    CO_TRY_STATUS(co_await topics_.take_unused(fresh));
    CO_TRY_STATUS(co_await topics_.create(fresh));
    const Status added = co_await topics_.add_partitions(cluster, survey);
    context_.set_problem("new partitions", added, Blocks::all_topics);
    bool has_all = added.has_value();
    std::set<std::string> failed;
    for (const NewTopic& one : fresh) {
        if (one.status) continue;
        const std::string& subject = *failed.insert(topic_subject(one.item.name)).first;
        const bool is_needed = !is_vendor_topic(one.item.name);
        context_.set_problem(subject, one.status, is_needed ? Blocks::all_topics : Blocks::nothing);
        if (is_needed && one.status.error().code != ErrorCode::topic_already_exists)
            has_all = false;
    }
    for (const metadata::TopicPtr& topic :
         MirrorEntry(context_.image(), context_.mirror.name).topics()) {
        const SourceTopic* const theirs = cluster.find(topic->name);
        const MirroredTopic mirrored(context_.image(), topic->name);
        if (theirs == nullptr || mirrored.is_read_only()) continue;
        Status status;
        if (theirs->partitions.size() > topic->partitions.size())
            status = obstacle(fmt::format("only the source has the partitions from {} on",
                                          topic->partitions.size()));
        if (mirrored.is_replaced_by(theirs->id))
            status =
                obstacle("the source has another topic of this name, whose records are not here");
        if (!status) context_.set_problem(*failed.insert(topic_subject(topic->name)).first, status);
    }
    std::erase_if(context_.state.problems, [&](const auto& one) {
        return is_topic_subject(one.first) && !failed.contains(one.first);
    });
    co_return has_all;
}

Task<> SourceReader::read_ends(SourceSnapshot& snapshot) {
    const metadata::ImagePtr image = context_.destination.services().metadata.image_pointer();
    const MirrorEntry entry(*image, context_.mirror.name);
    std::vector<TopicPartition> names;
    std::vector<std::pair<PartitionKey, bool>> keys;
    std::vector<std::string> copied;
    std::map<Uuid, SourceShape> shapes;
    TimeSlice slice(context_.destination.runtime());
    for (const metadata::TopicPtr& topic : entry.topics()) {
        if (slice.is_over()) co_await slice.yield();
        const MirroredTopic mirrored(*image, topic->name);
        const SourceTopic* const theirs = snapshot.cluster.find(topic->name);
        if (theirs == nullptr || mirrored.is_replaced_by(theirs->id)) continue;
        shapes[topic->id] = {theirs->partitions.size(), theirs->replicas};
        if (mirrored.is_read_only()) copied.push_back(topic->name);
        for (int32_t index = 0; index < std::ssize(theirs->partitions); ++index) {
            names.push_back({topic->name, PartitionIndex{index}});
            keys.emplace_back(PartitionKey{topic->id, PartitionIndex{index}},
                              mirrored.is_read_only());
        }
    }
    if (context_.faults().planted("mirror-trusts-leader")) copied.clear();
    const FollowerEnds followers = co_await source_.follower_ends(snapshot.cluster, copied);
    context_.set_problem("the source's ends", followers.status);
    const auto ends = co_await source_.offsets(snapshot.cluster, names, client::kLogEnd);
    if (!ends.empty()) ends_read_at_ = context_.now();
    Offsets known;
    std::vector<PartitionKey> uncertain;
    for (size_t i = 0; i < names.size(); ++i) {
        if (slice.is_over()) co_await slice.yield();
        const auto& [key, is_copied] = keys[i];
        const Offset end = ends.contains(names[i]) ? ends.at(names[i]) : kNoOffset;
        const auto follower = followers.highest.find(names[i]);
        const Offset other = follower == followers.highest.end() ? end : follower->second;
        if (end != kNoOffset) known[key] = std::max(end, other);
        if (!is_copied && !is_vendor_topic(names[i].topic) && is_cut_short(*image, key, end)) {
            if (end == kNoOffset) snapshot.reading.ends[key] = end;
            if (end != kNoOffset) snapshot.reading.lacks_topics = true;
        }
        if (!is_copied) continue;
        snapshot.reading.ends[key] = higher_end(end, other);
        if (higher_end(end, other) == kNoOffset) uncertain.push_back(key);
        // A failover needs the last known end of a source that was lost during this reading.
        if (const auto last = context_.state.source_ends.find(key);
            last != context_.state.source_ends.end())
            known.insert(*last);
    }
    std::ranges::sort(uncertain);
    co_await find_backfill(snapshot);
    context_.state.topics_read_at = snapshot.reading.at;
    context_.state.source_topics = std::move(shapes);
    context_.state.source_ends = std::move(known);
    context_.state.uncertain_ends = std::move(uncertain);
}

Task<> SourceReader::find_backfill(const SourceSnapshot& snapshot) {
    TimeSlice slice(context_.destination.runtime());
    for (const auto& [key, end] : snapshot.reading.ends) {
        if (slice.is_over()) co_await slice.yield();
        if (end == Offset{0} || context_.state.source_topics.contains(key.topic_id)) continue;
        const metadata::TopicPtr topic = context_.image().topic(key.topic_id);
        if (topic && MirroredTopic(context_.image(), topic->name).is_read_only() &&
            !is_vendor_topic(topic->name) &&
            (!listed_ || std::ranges::binary_search(*listed_, topic->name)))
            backfill_at_ = snapshot.reading.at;
    }
    listed_.emplace();
    for (const auto& [name, topic] : snapshot.cluster.topics) {
        if (!topic.partitions.empty()) listed_->push_back(name);
    }
}

/// A search by time may make the source read its remote store, so it is not repeated with every attempt.
Task<> SourceReader::read_expired(const SourceMetadata& cluster, const Topics& topics) {
    constexpr Duration kMaxAge = 30s;
    const int64_t now = context_.destination.runtime().wall_time().value();
    std::map<int64_t, std::vector<TopicPartition>> by_retention;
    std::map<std::string, Uuid> ids;
    for (const metadata::TopicPtr& topic : topics) {
        const Retention retention =
            Retention::of(context_.destination.services().metadata.settings(),
                          context_.image().config(metadata::ResourceType::topic, topic->name));
        if (retention.ms >= now) continue;
        ids[topic->name] = topic->id;
        for (const auto& [index, partition] : topic->partitions)
            by_retention[retention.ms].push_back({topic->name, index});
    }
    if (by_retention == expired_read_for_ && context_.now() - expired_read_at_ < kMaxAge) co_return;
    Offsets found;
    for (const auto& [retention, names] : by_retention) {
        const auto firsts = co_await source_.offsets(cluster, names, now - retention);
        const auto starts = co_await source_.offsets(cluster, names, client::kLogStart);
        for (const auto& [name, first] : firsts) {
            if (!starts.contains(name) || !ids.contains(name.topic)) continue;
            const PartitionKey key{ids.at(name.topic), name.partition};
            const auto end = context_.state.source_ends.find(key);
            if (end == context_.state.source_ends.end()) continue;
            const Offset unexpired = first == kNoOffset ? end->second : first;
            if (unexpired > starts.at(name)) found[key] = unexpired;
        }
    }
    context_.state.first_unexpired = std::move(found);
    expired_read_for_ = std::move(by_retention);
    expired_read_at_ = context_.now();
}

}  // namespace ottla::mirroring
