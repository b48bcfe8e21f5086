// SPDX-License-Identifier: Apache-2.0
#include "shard/topic_follower.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "config/node_facts.h"
#include "metadata/mirrors.h"
#include "ottla/log.h"
#include "records/records.h"
#include "shard/metadata_view.h"

namespace ottla::broker {

namespace {

constexpr Duration kProgressTimeout = std::chrono::seconds(5);

std::optional<Buffer> owned_field(OptionalBytes bytes) {
    return bytes ? std::optional(Buffer::copy_of(*bytes)) : std::nullopt;
}

Status collect_records(const Services& services,
                       const BatchView& batch,
                       Offset from,
                       std::vector<TopicFollower::Record>& found) {
    if (batch.is_control()) return {};
    TRY(const auto plain,
        services.codecs.records_of(batch, services.node.memory.max_decompressed_bytes));
    RecordIterator records(batch, plain);
    for (Record record; records.next(record);) {
        const Offset offset = batch.base_offset() + record.offset_delta;
        if (offset >= from)
            found.push_back(
                {offset, owned_field(record.key), owned_field(record.value), record.timestamp});
    }
    return records.finish();
}

}  // namespace

TopicFollower::TopicFollower(const Services& services,
                             TopicClient& client,
                             Background& background,
                             std::string topic,
                             Listener& listener)
    : services_(services),
      client_(client),
      background_(background),
      topic_(std::move(topic)),
      listener_(listener),
      applying_(services.ports.runtime, 1),
      advanced_(services.ports.runtime) {}

std::map<TopicFollower::Source, std::vector<PartitionIndex>> TopicFollower::current_sources()
    const {
    std::map<Source, std::vector<PartitionIndex>> sources;
    const metadata::TopicPtr topic = services_.metadata.image().topic(topic_);
    if (!topic) return sources;
    for (const auto& [index, partition] : topic->partitions) {
        if (partition->leader == kNoBroker) continue;
        const bool is_here = partition->leader == services_.node.id;
        sources[{partition->leader,
                 is_here ? services_.router.owner_of({topic->id, index}) : ShardIndex{0}}]
            .push_back(index);
    }
    return sources;
}

void TopicFollower::follow_leaders() {
    for (const auto& entry : current_sources()) {
        if (followed_.insert(entry.first).second) background_.spawn(follow(entry.first));
    }
}

Task<> TopicFollower::follow(Source source) {
    for (Backoff backoff(services_.ports.runtime, kDefaultBackoff); !background_.is_stopped();) {
        std::vector<PartitionIndex> partitions = std::move(current_sources()[source]);
        if (partitions.empty()) break;
        const Status polled = co_await poll(std::move(partitions));
        if (polled) backoff.reset();
        if (!polled) (void)co_await background_.sleep_for(backoff.next());
        co_await services_.ports.runtime.yield();
    }
    followed_.erase(source);
}

Task<> TopicFollower::reset(Uuid topic_id, std::string_view why) {
    fetched_at_ = services_.ports.runtime.now();
    ++resets_;
    positions_.clear();
    errors_.clear();
    const Uuid before = std::exchange(topic_id_, topic_id);
    if (before.is_zero()) co_return;
    const bool is_replaced =
        before != topic_id &&
        metadata::MirroredTopic(services_.metadata.image(), topic_).is_read_only();
    if (is_replaced) why = "was replaced by a mirror";
    services_.log.write(is_replaced ? LogLevel::info : LogLevel::error,
                        fmt::format("{} {}: reading it again from its start", topic_, why));
    co_await listener_.on_reset();
}

Task<Status> TopicFollower::poll(std::vector<PartitionIndex> partitions) {
    const Uuid topic_id = services_.metadata.image().topic(topic_)->id;
    const uint64_t resets = resets_;
    Result<std::vector<TopicClient::Fetched>> fetched;
    if (topic_id == topic_id_) {
        std::vector<TopicClient::Position> positions;
        positions.reserve(partitions.size());
        for (const PartitionIndex index : partitions)
            positions.push_back({index, positions_[index]});
        fetched = co_await client_.fetch(topic_id, std::move(positions));
        if (!fetched) co_return std::unexpected(fetched.error());
    }
    CO_TRY_STATUS(co_await applying_.take(1));
    if (topic_id != topic_id_) co_await reset(topic_id);
    const Instant now = services_.ports.runtime.now();
    if (now - fetched_at_ > max_gap_)
        co_await reset(topic_id, "was not read for longer than it keeps tombstones");
    Status result;
    for (size_t i = 0; i < fetched->size() && resets == resets_; ++i) {
        const PartitionIndex index = (*fetched)[i].index;
        const Status applied = co_await apply(std::move((*fetched)[i]));
        errors_.erase(index);
        if (applied) continue;
        errors_.emplace(index, applied.error());
        result = applied;
    }
    if (result) fetched_at_ = now;
    applying_.give_back(1);
    co_return result;
}

Task<Status> TopicFollower::apply(TopicClient::Fetched fetched) {
    const PartitionKey key{topic_id_, fetched.index};
    Offset next = positions_[key.index];
    if (fetched.error == ErrorCode::offset_out_of_range) {
        CO_TRY(const Offset start, co_await client_.list_offset(key, OffsetSpec::earliest));
        CO_TRY(const Offset end, co_await client_.list_offset(key, OffsetSpec::latest));
        positions_[key.index] = std::max(next, start);
        if (next > end) co_await reset(topic_id_);
    }
    if (fetched.error != ErrorCode::none)
        co_return fail(fetched.error, std::string(name_of(fetched.error)));
    constexpr size_t kRecordsPerCall = 512;
    BatchCursor cursor(fetched.records.span(), BatchCursor::Crc::check);
    BatchStep step = cursor.next();
    while (step == BatchStep::batch) {
        std::vector<Record> records;
        for (; step == BatchStep::batch && records.size() < kRecordsPerCall; step = cursor.next()) {
            CO_TRY_STATUS(collect_records(services_, cursor.batch(), next, records));
            next = std::max(next, cursor.batch().offset_end());
        }
        CO_TRY_STATUS(co_await listener_.on_records(key.index, std::move(records)));
        positions_[key.index] = next;
        advanced_.notify_all();
        co_await services_.ports.runtime.yield();
    }
    if (step == BatchStep::corrupt) co_return std::unexpected(cursor.error());
    co_return Status();
}

Task<Status> TopicFollower::wait_for(PartitionKey key, Offset end) {
    const Runtime& runtime = services_.ports.runtime;
    Offset seen = kNoOffset;
    Instant deadline;
    while (true) {
        const Offset position = key.topic_id == topic_id_ ? positions_[key.index] : Offset{0};
        if (position >= end) co_return Status();
        if (std::exchange(seen, position) != position) deadline = runtime.now() + kProgressTimeout;
        if (runtime.now() >= deadline) break;
        CO_TRY_STATUS(co_await background_.wait(advanced_, deadline));
    }
    const auto error = errors_.find(key.index);
    co_return fail(ErrorCode::request_timed_out,
                   fmt::format("{}-{} is not read to its end yet{}", topic_, key.index.value(),
                               error == errors_.end() ? "" : ": " + error->second.detail));
}

}  // namespace ottla::broker
