// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/remote_metadata.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <ranges>
#include <string>

#include "base/time_slice.h"
#include "config/node_facts.h"
#include "features/tiering/state/segment_id.h"
#include "ottla/fan_out.h"
#include "ottla/log.h"
#include "records/records.h"
#include "shard/metadata_view.h"

namespace ottla::tiering {

RemoteMetadata::RemoteMetadata(const broker::Services& services,
                               broker::TopicClient& client,
                               Background& background,
                               TieringStatus& status)
    : Sharded(services.router),
      services_(services),
      client_(client),
      status_(status),
      follower_(services, client, background, std::string(remote::kMetadataTopic), *this) {}

const RemoteLog& RemoteMetadata::of(const PartitionKey& key) const {
    const auto found = logs_.find(key);
    return found == logs_.end() ? empty_ : found->second;
}

void RemoteMetadata::forget(const PartitionKey& key) {
    CHECK(of(key).segments().empty(), "no segment is forgotten before it is deleted");
    logs_.erase(key);
}

void RemoteMetadata::on_metadata() {
    if (runtime().shard() == ShardIndex{0}) follower_.follow_leaders();
}

Result<PartitionKey> RemoteMetadata::metadata_partition(const PartitionKey& key) const {
    const metadata::TopicPtr topic = services_.metadata.image().topic(remote::kMetadataTopic);
    if (!topic || topic->partitions.empty())
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("{} does not exist yet", remote::kMetadataTopic));
    const auto count = static_cast<uint32_t>(topic->partitions.size());
    return PartitionKey{topic->id, remote::metadata_partition_of(key.topic_id, key.index, count)};
}

Task<Status> RemoteMetadata::wait_for(PartitionKey source, Offset end) {
    return on(ShardIndex{0}, [source, end](RemoteMetadata& first) {
        return first.follower_.wait_for(source, end);
    });
}

Task<Status> RemoteMetadata::sync(PartitionKey key) {
    CO_TRY(const PartitionKey source, metadata_partition(key));
    co_return co_await sync_source(source);
}

Task<Status> RemoteMetadata::sync_source(PartitionKey source) {
    CO_TRY(const Offset end, co_await client_.list_offset(source, broker::OffsetSpec::latest));
    co_return co_await wait_for(source, end);
}

Task<Status> RemoteMetadata::ensure_loaded(PartitionKey key) {
    if (is_loaded(key)) co_return Status();
    const Status synced = co_await sync(key);
    status_.report(Operation::metadata, {}, synced);
    if (!synced) co_return fail(ErrorCode::replica_not_available, synced.error().detail);
    loaded_.insert(key);
    co_return Status();
}

Task<Status> RemoteMetadata::write(remote::RemotePartition partition,
                                   std::vector<RemoteSegment> segments,
                                   SegmentState state) {
    using Kind = remote::MetadataEvent::Kind;
    if (segments.empty()) co_return Status();
    CO_TRY(const PartitionKey source, metadata_partition({partition.topic_id, partition.index}));
    const Kind kind =
        state == SegmentState::copy_started ? Kind::add_segment : Kind::update_segment;
    const WallTime now = runtime().wall_time();
    BatchBuilder builder(services_.codecs, {});
    for (RemoteSegment& segment : segments) {
        segment.state = state;
        segment.broker = services_.node.id;
        segment.event_time = now;
        builder.append(now, std::nullopt,
                       remote::encode_event({kind, partition, std::move(segment)}).span());
    }
    CO_TRY(Buffer batch, builder.finish());
    co_return co_await append(source, std::move(batch));
}

Task<broker::StoredSegments> RemoteMetadata::stored_segments() {
    broker::StoredSegments stored;
    TimeSlice slice(runtime());
    for (auto at = logs_.begin(); at != logs_.end();) {
        const PartitionKey key = at->first;
        for (const auto& [end, segment] : at->second.segments()) {
            const bool is_stored = segment.state == SegmentState::copy_finished ||
                                   at->second.is_kept(segment, {.from = Offset{0}});
            if (!is_stored || !segment.custom_metadata.empty()) continue;
            stored.push_back(
                {segment.id, key, segment.start, segment.end,
                 has_index_checksum(segment.id) ? std::optional(segment.size) : std::nullopt});
        }
        if (slice.is_over()) co_await slice.yield();
        at = logs_.upper_bound(key);
    }
    co_return stored;
}

bool RemoteMetadata::has_segments(const Uuid& topic) const {
    for (auto at = logs_.lower_bound({topic, PartitionIndex{0}});
         at != logs_.end() && at->first.topic_id == topic; ++at) {
        if (!at->second.segments().empty()) return true;
    }
    return false;
}

Task<broker::StoreUse> RemoteMetadata::store_use() {
    const metadata::TopicPtr topic = services_.metadata.image().topic(remote::kMetadataTopic);
    auto sync_one = [&](size_t i) {
        return sync_source({topic->id, PartitionIndex{static_cast<int32_t>(i)}});
    };
    const size_t count = topic ? topic->partitions.size() : 0;
    const Status synced = co_await fan_out(runtime(), count, 8, sync_one);
    broker::StoreUse use{topic && synced, is_claimed_, std::nullopt};
    for (uint32_t shard = 0; shard < router().count(); ++shard) {
        auto work = [use](RemoteMetadata& there) { return there.add_newest(use); };
        use = co_await on(ShardIndex{shard}, work);
    }
    co_return use;
}

Task<broker::StoreUse> RemoteMetadata::add_newest(broker::StoreUse use) {
    TimeSlice slice(runtime());
    for (auto at = logs_.begin(); at != logs_.end();) {
        const PartitionKey key = at->first;
        for (const auto& [end, segment] : std::views::reverse(at->second.segments())) {
            if (segment.state != SegmentState::copy_finished) continue;
            if (services_.metadata.image().topic(key.topic_id) &&
                (!use.newest || use.newest->segment.event_time < segment.event_time))
                use.newest = {.partition = {segment.topic, key.topic_id, key.index},
                              .segment = segment};
            break;
        }
        if (slice.is_over()) co_await slice.yield();
        at = logs_.upper_bound(key);
    }
    co_return use;
}

/// The record is the deletion of a partition that is never tiered, which other versions and Kafka skip.
Task<Status> RemoteMetadata::record_claim() {
    if (is_claimed_) co_return Status();
    CO_TRY(const PartitionKey any, metadata_partition({}));
    remote::MetadataEvent event{
        remote::MetadataEvent::Kind::delete_partition,
        {std::string(remote::kMetadataTopic), any.topic_id, PartitionIndex{0}},
        {}};
    event.segment.broker = services_.node.id;
    event.segment.event_time = runtime().wall_time();
    BatchBuilder builder(services_.codecs, {});
    builder.append(event.segment.event_time, std::nullopt, remote::encode_event(event).span());
    CO_TRY(Buffer batch, builder.finish());
    CO_TRY(const PartitionKey source, metadata_partition({any.topic_id, PartitionIndex{0}}));
    co_return co_await append(source, std::move(batch));
}

Task<Status> RemoteMetadata::append(PartitionKey source, Buffer batch) {
    const Result<Offset> end = co_await client_.append(source, std::move(batch));
    if (!end)
        co_return fail(end.error().code, fmt::format("{}-{}: {}", remote::kMetadataTopic,
                                                     source.index.value(), end.error().detail));
    co_return co_await wait_for(source, *end);
}

Task<Status> RemoteMetadata::on_records(PartitionIndex index,
                                        std::vector<broker::TopicFollower::Record> records) {
    std::map<ShardIndex, std::vector<remote::MetadataEvent>> by_owner;
    for (const auto& record : records) {
        if (!record.value) continue;
        Result<remote::MetadataEvent> event = remote::decode_event(*record.value);
        // A newer broker's event may say anything. What is no event at all says nothing.
        if (!event && event.error().code == ErrorCode::unsupported_version)
            co_return std::unexpected(event.error());
        if (!event) {
            services_.log.write(LogLevel::warning,
                                fmt::format("tiered storage: ignoring offset {} of {}-{}: {}",
                                            record.offset.value(), remote::kMetadataTopic,
                                            index.value(), event.error().detail));
            continue;
        }
        if (event->partition.topic == remote::kMetadataTopic) {
            is_claimed_ = true;
            continue;
        }
        if (services_.node.witness != nullptr)
            services_.node.witness->remote_metadata_committed(*record.value);
        const ShardIndex owner =
            router().owner_of({event->partition.topic_id, event->partition.index});
        by_owner[owner].push_back(*std::move(event));
    }
    for (auto& entry : by_owner) {
        auto work = [&entry](RemoteMetadata& there) {
            return there.apply(std::move(entry.second));
        };
        CO_TRY_STATUS(co_await on(entry.first, work));
    }
    co_return Status();
}

Task<Status> RemoteMetadata::apply(std::vector<remote::MetadataEvent> events) {
    for (remote::MetadataEvent& event : events) {
        const PartitionKey key{event.partition.topic_id, event.partition.index};
        if (event.segment.state != SegmentState::copy_started) changed_.insert(key);
        RemoteLog& log = logs_[key];
        const int64_t before = std::ssize(log.segments());
        log.apply(std::move(event));
        status_.known_segments.add(std::ssize(log.segments()) - before);
    }
    co_return Status();
}

Task<> RemoteMetadata::on_reset() {
    for (uint32_t shard = 0; shard < router().count(); ++shard) {
        auto work = [](RemoteMetadata& there) { return there.clear(); };
        (void)co_await on(ShardIndex{shard}, work);
    }
}

Task<Status> RemoteMetadata::clear() {
    logs_.clear();
    loaded_.clear();
    is_claimed_ = false;
    status_.known_segments.set(0);
    co_return Status();
}

}  // namespace ottla::tiering
