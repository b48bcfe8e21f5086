// SPDX-License-Identifier: Apache-2.0
#include "features/observability/group_lag.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "ottla/fan_out.h"
#include "records/batch.h"
#include "server/topic_stats.h"
#include "shard/metadata_view.h"

namespace ottla::admin {

namespace {

/// For one scrape. Each read may take a megabyte from a disk or the remote store.
constexpr size_t kMaxTimestampReads = 100;
constexpr size_t kConcurrentTimestampReads = 4;
constexpr Duration kMaxTimestampWait = std::chrono::seconds(1);
/// An older timestamp is taken for something else than a time, such as seconds instead of milliseconds.
constexpr std::chrono::milliseconds kMaxRecordAge = std::chrono::years(20);

}  // namespace

GroupLag::GroupLag(const broker::Services& services, ShardMonitor& monitor)
    : runtime_(services.ports.runtime),
      metadata_(services.metadata),
      end_offsets_(monitor.frontend(), server::EndOffsets::From::any_replica),
      client_(services),
      read_(runtime_),
      reads_(runtime_) {}

Task<> GroupLag::close() {
    is_closing_ = true;
    co_await client_.close();
    co_await reads_.close();
    co_await end_offsets_.close();
}

Task<std::vector<GroupLag::UndatedRecord>> GroupLag::find_undated(
    const std::vector<broker::GroupPosition>& positions,
    const Keys& keys,
    const server::Ends& ends) {
    std::vector<UndatedRecord> undated;
    server::Slices slices;
    // The positions of one group and topic are next to each other.
    const broker::GroupPosition* previous = nullptr;
    size_t worst = 0;
    for (size_t i = 0; i < positions.size(); ++i) {
        if (slices.is_over()) co_await runtime_.yield();
        const auto range = ends.find(keys[i]);
        if (range == ends.end()) continue;
        const broker::GroupPosition& position = positions[i];
        const Offset offset = std::max(position.committed, range->second.start);
        if (offset >= range->second.end || !histories_[keys[i]].needs_timestamp(offset)) continue;
        undated.push_back({false, range->second.end - offset, keys[i], offset});
        const bool is_first = previous == nullptr || previous->group != position.group ||
                              previous->topic != position.topic;
        previous = &position;
        if (!is_first && undated.back().lag <= undated[worst].lag) continue;
        if (!is_first) undated[worst].is_worst = false;
        worst = undated.size() - 1;
        undated[worst].is_worst = true;
    }
    co_return undated;
}

Task<> GroupLag::date_records(std::vector<UndatedRecord> records) {
    if (records.empty() || is_closing_ || std::exchange(is_reading_, true)) co_return;
    const size_t count = std::min(records.size(), kMaxTimestampReads);
    std::ranges::partial_sort(
        records, records.begin() + static_cast<std::ptrdiff_t>(count), std::greater(),
        [](const UndatedRecord& record) { return std::pair(record.is_worst, record.lag); });
    records.resize(count);
    runtime_.spawn(read_timestamps(std::move(records), reads_.enter()));
    if (is_reading_)
        (void)co_await with_deadline(runtime_, read_.wait(), runtime_.now() + kMaxTimestampWait);
}

Task<> GroupLag::read_timestamps(std::vector<UndatedRecord> records, Gate::Pass /*pass*/) {
    auto read = [&](size_t i) { return read_timestamp(records[i]); };
    (void)co_await fan_out(runtime_, records.size(), kConcurrentTimestampReads, read);
    is_reading_ = false;
    read_.notify_all();
}

/// A read that fails is repeated by the next scrape.
Task<Status> GroupLag::read_timestamp(UndatedRecord record) {
    if (is_closing_) co_return fail(ErrorCode::cancelled);
    auto fetching = client_.fetch(record.key.topic_id, {{record.key.index, record.offset}});
    const auto fetched = co_await std::move(fetching);
    const auto history = histories_.find(record.key);
    if (!fetched || fetched->empty() || history == histories_.end()) co_return Status();
    BatchCursor cursor(fetched->front().records.span());
    if (cursor.next() != BatchStep::batch) co_return Status();
    const int64_t now_ms = runtime_.wall_time().value();
    const int64_t written_ms = cursor.batch().max_timestamp().value();
    const bool is_time = written_ms > now_ms - kMaxRecordAge.count() && written_ms < now_ms;
    const std::chrono::milliseconds age(is_time ? now_ms - written_ms : 0);
    history->second.add_older(Instant{runtime_.now().since_start - age}, record.offset);
    co_return Status();
}

Task<Lags> GroupLag::measure(std::vector<broker::GroupPosition> positions,
                             broker::QueueBacklogs queues) {
    std::map<broker::PartitionKey, Offset> smallest;
    std::vector<broker::PartitionKey> keys;
    keys.reserve(positions.size());
    server::Slices slices;
    metadata::TopicPtr topic;
    for (const broker::GroupPosition& one : positions) {
        if (slices.is_over()) co_await runtime_.yield();
        if (!topic || topic->name != one.topic) topic = metadata_.image().topic(one.topic);
        const broker::PartitionKey key{topic ? topic->id : Uuid(), one.partition};
        keys.push_back(key);
        if (topic == nullptr) continue;
        Offset& least = smallest.try_emplace(key, one.committed).first->second;
        least = std::min(least, one.committed);
    }
    Keys wanted;
    for (const auto& [key, least] : smallest) wanted.push_back(key);
    auto asking = end_offsets_.of(std::move(wanted));
    const server::Ends ends = co_await std::move(asking);
    for (auto at = histories_.begin(); at != histories_.end();) {
        const broker::PartitionKey key = at->first;
        at = smallest.contains(key) ? std::next(at) : histories_.erase(at);
        if (!slices.is_over()) continue;
        co_await runtime_.yield();
        at = histories_.upper_bound(key);
    }
    for (const auto& [key, range] : ends) {
        if (slices.is_over()) co_await runtime_.yield();
        // Not an earlier time: another scrape may have added a sample meanwhile.
        histories_[key].see(runtime_.now(), range.end, std::max(smallest.at(key), range.start));
    }
    std::vector<UndatedRecord> undated = co_await find_undated(positions, keys, ends);
    co_await date_records(std::move(undated));

    Lags lags;
    for (size_t i = 0; i < positions.size(); ++i) {
        if (slices.is_over()) co_await runtime_.yield();
        if (!smallest.contains(keys[i])) continue;
        Lag& lag = lags[{positions[i].group, positions[i].topic}];
        const auto range = ends.find(keys[i]);
        if (range == ends.end()) {
            ++lag.unknown_partitions;
            continue;
        }
        lag.is_measured = true;
        const auto queue =
            queues.empty()
                ? queues.end()
                : queues.find({positions[i].group, positions[i].topic, positions[i].partition});
        const int64_t records = queue != queues.end() ? queue->second.due
                                                      : range->second.lag(positions[i].committed,
                                                                          positions[i].finished);
        if (records <= 0) continue;
        lag.records += records;
        Duration age = histories_[keys[i]].age(
            runtime_.now(), std::max(positions[i].committed, range->second.start));
        if (queue != queues.end() && queue->second.unexamined == 0)
            age = std::min<Duration>(age, std::chrono::milliseconds(queue->second.late_ms));
        lag.age = std::max(lag.age, age);
    }
    co_return lags;
}

}  // namespace ottla::admin
