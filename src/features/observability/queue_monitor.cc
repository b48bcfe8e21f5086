// SPDX-License-Identifier: Apache-2.0
#include "features/observability/queue_monitor.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/log_range.h"
#include "base/settings/resources.h"
#include "base/settings/topic.h"
#include "base/time_slice.h"
#include "config/node_facts.h"
#include "protocol/wire.h"
#include "records/codec.h"
#include "records/delivery_headers.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "web/forwarded_calls.h"

namespace ottla::admin {

namespace {

using broker::QueueBacklog;

constexpr Duration kMeasureTimeout = std::chrono::seconds(2);
constexpr Duration kMaxExamineTime = std::chrono::milliseconds(300);
constexpr int kRestFactor = 10;
constexpr size_t kExamineBytes = 128U << 10U;
constexpr Duration kQueueRetention = std::chrono::minutes(10);
/// In the order of a forwarded call's result.
constexpr std::array kBacklogFields = {&QueueBacklog::due, &QueueBacklog::not_due,
                                       &QueueBacklog::unexamined, &QueueBacklog::late_ms};

bool has_delivery_headers(const broker::MetadataView& view, const std::string& topic) {
    return topic_flag(view.settings(), view.image().config(metadata::ResourceType::topic, topic),
                      topic_setting::kOttlaDeliveryHeadersEnable);
}

bool is_queue(const broker::MetadataView& view, const broker::GroupPosition& position) {
    const auto differs = [&](std::string_view name, std::string_view off) {
        const std::string* const value =
            view.image().config_value(metadata::ResourceType::group, position.group, name);
        return value != nullptr && *value != off;
    };
    return has_delivery_headers(view, position.topic) ||
           differs(group_setting::kOttlaShareRetryBackoffMs.name, "0") ||
           differs(group_setting::kOttlaShareOrdering.name, "none");
}

void add_due_times(DueTimes& times,
                   const BatchView& batch,
                   bool obeys_headers,
                   const broker::Services& services) {
    const WallTime now = services.ports.runtime.wall_time();
    const WallTime written =
        batch.max_timestamp() <= WallTime{0} ? now : std::min(batch.max_timestamp(), now);
    if (batch.is_control()) return times.skip_to(batch.offset_end());
    const auto plain = obeys_headers ? services.codecs.records_of(
                                           batch, services.node.memory.max_decompressed_bytes)
                                     : fail(ErrorCode::not_found);
    if (!plain) return times.add(batch.offset_end(), written);
    RecordIterator records(batch, *plain);
    for (Record record; records.next(record);)
        times.add(
            batch.base_offset() + std::min(record.offset_delta, batch.last_offset_delta()) + 1,
            std::max(written, delivery_times(record.headers).deliver_at));
    times.skip_to(batch.offset_end());
}

/// `unseen`: the unfinished records that `times` lacks. `live` is null unless the queue is loaded.
QueueBacklog backlog_of(const DueTimes& times,
                        int64_t unfinished,
                        int64_t unseen,
                        const broker::ShareDelivery* live,
                        WallTime now) {
    int64_t waiting = times.not_due(now);
    int64_t due = unfinished - unseen - waiting;
    if (live != nullptr) {
        if (live->read_end >= times.end()) waiting = live->waiting_delay;
        waiting += live->waiting_retry;
        if (live->waiting_delay + live->waiting_retry > 0) waiting += live->waiting_key;
        due = std::max(unfinished - unseen - waiting, live->ready + live->in_flight);
    }
    due = std::clamp<int64_t>(due, 0, unfinished);
    const int64_t late_ms = live == nullptr ? times.lateness(due, now)
                                            : std::max(times.lateness(due - live->in_flight, now),
                                                       live->late_seconds * 1000);
    return {due, std::min(waiting, unfinished - due), 0, late_ms};
}

}  // namespace

Task<broker::QueueBacklogs> QueueMonitor::measure(
    const std::vector<broker::GroupPosition>& positions) {
    std::map<BrokerId, std::vector<Query>> by_leader;
    TimeSlice slice(runtime());
    for (const broker::GroupPosition& one : positions) {
        if (slice.is_over()) co_await slice.yield();
        const metadata::TopicPtr topic = services_.metadata.image().topic(one.topic);
        const metadata::Partition* const partition =
            topic ? topic->partition(one.partition) : nullptr;
        if (partition != nullptr && partition->leader != kNoBroker &&
            is_queue(services_.metadata, one))
            by_leader[partition->leader].push_back(
                {{one.group, {topic->id, one.partition}}, one.committed, one.finished});
    }
    std::vector<Task<Status>> calls;
    calls.reserve(by_leader.size());
    for (auto& [leader, queries] : by_leader) calls.push_back(measure_at(leader, queries));
    (void)co_await when_all(runtime(), std::move(calls));
    broker::QueueBacklogs backlogs;
    for (const auto& [leader, queries] : by_leader) {
        for (const Query& query : queries) {
            const auto& [group, key] = query.queue;
            const metadata::TopicPtr topic = services_.metadata.image().topic(key.topic_id);
            if (topic && query.backlog) backlogs[{group, topic->name, key.index}] = *query.backlog;
            if (slice.is_over()) co_await slice.yield();
        }
    }
    co_return backlogs;
}

Task<Status> QueueMonitor::measure_at(BrokerId leader, std::vector<Query>& queries) {
    if (leader == services_.node.id) {
        co_await measure_on_shards(queries);
        co_return Status();
    }
    protocol::Writer out;
    for (const Query& query : queries) {
        out.string(query.queue.first, protocol::Lengths::compact);
        out.uuid(query.queue.second.topic_id);
        out.int32(query.queue.second.index.value());
        out.int64(query.start.value());
        out.int32(static_cast<int32_t>(query.finished));
    }
    broker::ConsoleCall call{.name = std::string(kCall), .params = out.finish().flatten()};
    CO_TRY(Buffer result, co_await web::forward_call(links_, leader, std::move(call),
                                                     runtime().now() + kMeasureTimeout));
    protocol::Reader in(std::move(result));
    for (Query& query : queries) {
        QueueBacklog backlog;
        for (const auto field : kBacklogFields) backlog.*field = in.int64();
        if (in.ok() && backlog.due >= 0) query.backlog = backlog;
    }
    co_return Status();
}

Task<broker::ConsoleResult> QueueMonitor::serve_forwarded(broker::ConsoleCall call) {
    std::vector<Query> queries;
    for (protocol::Reader in(std::move(call.params));
         in.remaining() > 0 && queries.size() < kMaxQueues * router().count();) {
        Query& query = queries.emplace_back();
        query.queue.first = in.string(protocol::Lengths::compact);
        query.queue.second = {in.uuid(), PartitionIndex{in.int32()}};
        query.start = Offset{in.int64()};
        query.finished = in.int32();
        if (!in.ok() || query.start < Offset{0})
            co_return web::forwarded_result(fail(ErrorCode::invalid_request));
    }
    co_await measure_on_shards(queries);
    protocol::Writer out;
    for (const Query& query : queries) {
        for (const auto field : kBacklogFields)
            out.int64(query.backlog ? (*query.backlog).*field : -1);
    }
    co_return web::forwarded_result(out.finish().flatten());
}

Task<> QueueMonitor::measure_on_shards(std::vector<Query>& queries) {
    std::map<ShardIndex, std::vector<Query*>> by_owner;
    for (Query& query : queries) by_owner[router().owner_of(query.queue.second)].push_back(&query);
    std::vector<Task<Status>> calls;
    calls.reserve(by_owner.size());
    for (const auto& owned : by_owner)
        calls.push_back(on(owned.first, [&owned](QueueMonitor& there) {
            return there.measure_here(owned.second);
        }));
    (void)co_await when_all(runtime(), std::move(calls));
}

bool QueueMonitor::prepare(const Query& query) {
    replication::Partition* const partition = services_.partitions.find(query.queue.second);
    if (partition == nullptr || !partition->replicas().is_leading() ||
        (queues_.size() >= kMaxQueues && !queues_.contains(query.queue)))
        return false;
    Queue& queue = queues_[query.queue];
    const bool obeys_headers =
        has_delivery_headers(services_.metadata, partition->log_name().topic);
    if (queue.epoch != partition->leadership().epoch || queue.obeys_headers != obeys_headers)
        queue.times = {};
    queue.epoch = partition->leadership().epoch;
    queue.obeys_headers = obeys_headers;
    queue.target = partition->high_watermark();
    queue.used_at = runtime().now();
    queue.times.set_start(std::max(query.start, partition->log().log_start()));
    return true;
}

Task<bool> QueueMonitor::examine(broker::PartitionKey key, Queue& queue) {
    replication::Partition* const partition = services_.partitions.find(key);
    const Offset from = queue.times.end();
    // Monitoring downloads nothing from the remote store.
    if (partition == nullptr || from >= queue.target || from < partition->log().local_log_start())
        co_return false;
    const replication::FetchAsk request{.from = from,
                                        .max_bytes = kExamineBytes,
                                        .at_least_one = true,
                                        .use = storage::ReadUse::internal,
                                        .may_defer = true};
    const replication::FetchAnswer read = co_await partition->fetch(request);
    const Buffer bytes = read.records.flatten();
    for (BatchCursor cursor(bytes.span()); cursor.next() == BatchStep::batch;)
        add_due_times(queue.times, cursor.batch(), queue.obeys_headers, services_);
    co_await runtime().yield();
    co_return queue.times.end() > from;
}

Task<Status> QueueMonitor::measure_here(std::vector<Query*> queries) {
    CO_TRY_STATUS(co_await measuring_.take(1));
    const Instant began = runtime().now();
    std::erase_if(
        queues_, [began](const auto& one) { return began > one.second.used_at + kQueueRetention; });
    std::erase_if(queries, [this](const Query* query) { return !prepare(*query); });
    const auto unread = [this](const Query* query) {
        return queues_.at(query->queue).target - queues_.at(query->queue).times.end();
    };
    std::ranges::sort(queries, {}, unread);
    rested_at_ = std::max(rested_at_, began);
    const Instant until = began + (kMaxExamineTime - ((rested_at_ - began) / kRestFactor));
    for (const Query* query : queries) {
        for (bool has_more = true; has_more && runtime().now() < until;)
            has_more = co_await examine(query->queue.second, queues_.at(query->queue));
    }
    rested_at_ = rested_at_ + ((runtime().now() - began) * kRestFactor);

    std::vector<broker::ShareDelivery> deliveries;
    shares_.report(deliveries);
    std::map<std::tuple<std::string_view, std::string_view, PartitionIndex>,
             const broker::ShareDelivery*>
        loaded;
    for (const broker::ShareDelivery& one : deliveries) {
        if (one.read_end != kNoOffset) loaded[{one.group, one.topic, one.partition}] = &one;
    }
    for (Query* query : queries) {
        const auto& [group, key] = query->queue;
        replication::Partition* const partition = services_.partitions.find(key);
        if (partition == nullptr) continue;
        const DueTimes& times = queues_.at(query->queue).times;
        const broker::ShareDelivery* const live =
            loaded[{group, partition->log_name().topic, key.index}];
        const LogRange range{partition->log().log_start(), partition->high_watermark()};
        const int64_t unfinished =
            live != nullptr ? live->lag : range.lag(query->start, query->finished);
        const int64_t unseen =
            range.lag(live != nullptr ? std::max(times.end(), live->read_end) : times.end());
        QueueBacklog backlog = backlog_of(times, unfinished, unseen, live, runtime().wall_time());
        if (unread(query) > 0) backlog.unexamined = unfinished - backlog.due - backlog.not_due;
        backlog.due += backlog.unexamined;
        query->backlog = backlog;
    }
    measuring_.give_back(1);
    co_return Status();
}

}  // namespace ottla::admin
