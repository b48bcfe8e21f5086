// SPDX-License-Identifier: Apache-2.0
#include "features/observability/group_lag.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "ottla/fan_out.h"
#include "records/batch.h"
#include "server/topic_stats.h"
#include "shard/metadata_view.h"
#include "storage/read/log_reader.h"

namespace ottla::admin {

namespace {

constexpr size_t kConcurrentTimestampReads = 4;
/// The next scrape continues the search through a larger aborted transaction.
constexpr int kMaxReadsPerPosition = 32;
/// Busy groups are always a few records behind, which is not worth a read.
constexpr Duration kMinExaminedAge = std::chrono::seconds(1);
/// A read may take a megabyte from a disk or the remote store. With this pause, all together take at most 32 MB/s.
constexpr std::chrono::nanoseconds kPausePerByte{125};
/// The shard does nothing else while it decompresses and walks a batch.
constexpr size_t kMaxExaminedBytes = 8UZ * 1024 * 1024;
constexpr Duration kMaxTimestampWait = std::chrono::seconds(1);
/// An older timestamp is taken for something else than a time, such as seconds instead of milliseconds.
constexpr std::chrono::milliseconds kMaxRecordAge = std::chrono::years(20);

/// The groups that read a partition.
struct Readers {
    Offset smallest;
    size_t groups = 0;
};

struct FoundTimestamp {
    WallTime timestamp;
    size_t examined_bytes = 0;
};

/// One batch can span hours, as in an import. Its max timestamp stands in if it is too large, or has no such record.
FoundTimestamp timestamp_at(const BatchView& batch, Offset offset, Codecs& codecs) {
    const auto plain = codecs.records_of(batch, kMaxExaminedBytes);
    if (!plain || plain->size() > kMaxExaminedBytes)
        return {batch.max_timestamp(), kMaxExaminedBytes};
    const auto found = storage::first_record_at(batch, *plain, kNoTimestamp, offset);
    return {found && *found ? (*found)->timestamp : batch.max_timestamp(), plain->size()};
}

/// Of one partition. `queue` is null unless the group is one.
void add_age(Lag& lag,
             const EndHistory& history,
             UnreadOffsets::Known first,
             const broker::QueueBacklog* queue,
             Instant now) {
    if (first.state == UnreadOffsets::State::unfinished) {
        lag.has_unobserved = lag.has_undated = true;
        return;
    }
    const Offset oldest = first.offset;
    Duration age = history.age(now, oldest);
    const bool is_examined = queue != nullptr && queue->unexamined == 0;
    if (is_examined && std::chrono::milliseconds(queue->late_ms) <= age) {
        age = std::chrono::milliseconds(queue->late_ms);
    } else {
        lag.has_unobserved = lag.has_unobserved || !history.is_observed(oldest);
        lag.has_undated = lag.has_undated || history.needs_timestamp(oldest);
    }
    lag.age = std::max(lag.age, age);
}

}  // namespace

GroupLag::GroupLag(const broker::Services& services, ShardMonitor& monitor)
    : runtime_(services.ports.runtime),
      metadata_(services.metadata),
      codecs_(services.codecs),
      end_offsets_(monitor.frontend(), server::EndOffsets::From::in_sync_replica),
      client_(services),
      read_(runtime_),
      reads_(runtime_) {}

Task<> GroupLag::close() {
    reads_.stop();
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
    for (size_t i = 0; i < positions.size(); ++i) {
        if (slices.is_over()) co_await runtime_.yield();
        const auto range = ends.find(keys[i]);
        if (range == ends.end()) continue;
        const Offset offset = std::max(positions[i].committed, range->second.start);
        PartitionHistory& history = histories_[keys[i]];
        if (history.unread.at(offset).offset < range->second.end && needs_read(history, offset))
            undated.push_back({keys[i], offset});
    }
    co_return undated;
}

Task<> GroupLag::date_records(std::vector<UndatedRecord> records) {
    if (records.empty() || reads_.is_stopped()) co_return;
    if (!std::exchange(is_reading_, true)) reads_.spawn(read_timestamps(std::move(records)));
    if (is_reading_)
        (void)co_await with_deadline(runtime_, read_.wait(), runtime_.now() + kMaxTimestampWait);
}

Task<> GroupLag::read_timestamps(std::vector<UndatedRecord> records) {
    auto read = [&](size_t i) { return read_timestamp(records[i]); };
    (void)co_await fan_out(runtime_, records.size(), kConcurrentTimestampReads, read);
    is_reading_ = false;
    read_.notify_all();
}

bool GroupLag::needs_read(PartitionHistory& history, Offset position) const {
    const auto [state, offset] = history.unread.at(position);
    if (state == UnreadOffsets::State::unfinished || history.ends.needs_timestamp(offset))
        return true;
    return state != UnreadOffsets::State::found &&
           history.ends.age(runtime_.now(), offset) >= kMinExaminedAge;
}

Task<Status> GroupLag::pause_for(size_t bytes) {
    const Duration pause = kPausePerByte * static_cast<int64_t>(bytes);
    if (pause < std::chrono::milliseconds(1)) co_return Status();
    co_return co_await reads_.sleep_for(pause);
}

Task<Result<client::PartitionRecords>> GroupLag::read_paced(broker::PartitionKey key,
                                                            client::PartitionRead read) {
    if (reads_.is_stopped()) co_return fail(ErrorCode::cancelled);
    CO_TRY(client::PartitionRecords data, co_await client_.read(key, read));
    if (data.records) CO_TRY_STATUS(co_await pause_for(data.records->size()));
    co_return data;
}

/// A read that fails is repeated by the next scrape.
Task<Status> GroupLag::read_timestamp(UndatedRecord record) {
    if (reads_.is_stopped()) co_return fail(ErrorCode::cancelled);
    // Another group may have had the same offset.
    const auto known = histories_.find(record.key);
    if (known == histories_.end() || !needs_read(known->second, record.offset)) co_return Status();
    const auto read = [&](client::PartitionRead one) { return read_paced(record.key, one); };
    const auto first = co_await client::find_first_unread(
        read, known->second.unread.at(record.offset).offset, kMaxReadsPerPosition);
    const auto history = histories_.find(record.key);
    if (!first || history == histories_.end()) co_return Status();
    history->second.unread.set(record.offset, {first->state, first->offset});
    if (first->batch.empty() || !history->second.ends.needs_timestamp(first->offset))
        co_return Status();
    const int64_t now_ms = runtime_.wall_time().value();
    const FoundTimestamp found =
        timestamp_at(BatchView(first->batch.span()), first->offset, codecs_);
    const int64_t written_ms = found.timestamp.value();
    std::optional<Instant> written;
    if (written_ms > now_ms - kMaxRecordAge.count() && written_ms <= now_ms)
        written = runtime_.now() + std::chrono::milliseconds(written_ms - now_ms);
    history->second.ends.add_older(written, first->offset);
    co_return co_await pause_for(found.examined_bytes -
                                 std::min(found.examined_bytes, first->batch.size()));
}

Task<Lags> GroupLag::measure(std::vector<broker::GroupPosition> positions,
                             broker::QueueBacklogs queues,
                             Unit unit) {
    std::map<broker::PartitionKey, Readers> readers;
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
        Readers& known = readers.try_emplace(key, Readers{one.committed}).first->second;
        known = {std::min(known.smallest, one.committed), known.groups + 1};
    }
    Keys wanted;
    for (const auto& [key, known] : readers) wanted.push_back(key);
    auto asking = end_offsets_.of(std::move(wanted));
    const server::Ends ends = co_await std::move(asking);
    for (auto at = histories_.begin(); at != histories_.end();) {
        const broker::PartitionKey key = at->first;
        at = readers.contains(key) ? std::next(at) : histories_.erase(at);
        if (!slices.is_over()) continue;
        co_await runtime_.yield();
        at = histories_.upper_bound(key);
    }
    for (const auto& [key, range] : ends) {
        if (slices.is_over()) co_await runtime_.yield();
        const Readers& known = readers.at(key);
        // Not an earlier time: another scrape may have added a sample meanwhile.
        PartitionHistory& history = histories_[key];
        history.ends.see(runtime_.now(), range.end, std::max(known.smallest, range.start),
                         known.groups);
        if (unit == Unit::seconds) history.unread.prune(range.end, known.groups);
    }
    if (unit == Unit::seconds) {
        std::vector<UndatedRecord> undated = co_await find_undated(positions, keys, ends);
        co_await date_records(std::move(undated));
    }

    Lags lags;
    for (size_t i = 0; i < positions.size(); ++i) {
        if (slices.is_over()) co_await runtime_.yield();
        if (!readers.contains(keys[i])) continue;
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
        PartitionHistory& history = histories_[keys[i]];
        const auto first = history.unread.at(std::max(positions[i].committed, range->second.start));
        if (first.offset >= range->second.end) continue;
        add_age(lag, history.ends, first, queue == queues.end() ? nullptr : &queue->second,
                runtime_.now());
    }
    co_return lags;
}

}  // namespace ottla::admin
