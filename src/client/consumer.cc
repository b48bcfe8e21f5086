// SPDX-License-Identifier: Apache-2.0
#include "client/consumer.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <set>

#include "client/abort_filter.h"
#include "client/offsets.h"
#include "client/retry.h"
#include "client/topic_requests.h"
#include "records/batch_limit.h"

namespace ottla::client {

namespace {

constexpr int32_t kMaxFetchBytes = 50 * 1024 * 1024;
constexpr Duration kAnswerSlack = std::chrono::seconds(30);
/// How soon a partition is read that the topic has got.
constexpr Duration kBetweenLooks = std::chrono::seconds(30);
/// From this version on Fetch knows topics only by id.
constexpr int16_t kFirstFetchWithTopicId = 13;

std::optional<std::string> text_of(const OptionalBytes& bytes) {
    if (!bytes) return std::nullopt;
    return std::string(as_text(*bytes));
}

/// Sets the outcome of the records that the response covers, and removes them from `open`, which is
/// in offset order. Returns whether there were any.
bool settle_records(const protocol::FetchResponse::PartitionData& data,
                    std::deque<ConsumedRecord*>& open) {
    if (!data.records) return false;
    const size_t before = open.size();
    const Buffer bytes = data.records->flatten();
    BatchCursor batches(bytes.span(), BatchCursor::Crc::check);
    AbortFilter filter(data);
    while (batches.next() == BatchStep::batch) {
        const bool is_aborted = filter.is_aborted(batches.batch());
        for (; !open.empty() && open.front()->offset < batches.batch().offset_end();
             open.pop_front()) {
            if (open.front()->offset < batches.batch().base_offset())
                continue;  // Compacted meanwhile.
            open.front()->transaction =
                is_aborted ? TransactionOutcome::aborted : TransactionOutcome::committed;
        }
    }
    return open.size() < before;
}

}  // namespace

Status append_records(const BatchView& batch,
                      int32_t partition,
                      Offset from,
                      Codecs& codecs,
                      std::vector<ConsumedRecord>& out) {
    if (batch.is_control() || batch.record_count() <= 0) return {};
    TRY(const auto plain, codecs.records_of(batch, kMaxStoredBatchBytes));
    RecordIterator records(batch, plain);
    Record record;
    while (records.next(record)) {
        const Offset offset = batch.base_offset() + record.offset_delta;
        if (offset < from) continue;
        out.push_back({.partition = partition,
                       .offset = offset,
                       .timestamp = record.timestamp,
                       .key = text_of(record.key),
                       .value = text_of(record.value),
                       .timestamp_type = batch.timestamp_type(),
                       .leader_epoch = batch.leader_epoch()});
        for (const RecordHeader& header : record.headers) {
            out.back().headers.push_back({std::string(header.key), text_of(header.value)});
        }
    }
    return records.finish();
}

Consumer::Consumer(Client& client, std::string topic, int32_t partition_bytes)
    : client_(client), topic_(std::move(topic)), partition_bytes_(partition_bytes) {}

Task<Status> Consumer::start(StartAt where, Instant deadline) {
    CO_TRY(const Topic topic, co_await client_.topic(topic_, false, deadline));
    topic_id_ = topic.id;
    std::vector<TopicPartition> partitions;
    for (const auto& [index, leader] : topic.leaders) {
        partitions.push_back({topic_, PartitionIndex{index}});
    }
    CO_TRY(const auto found,
           co_await offsets_at(client_, std::move(partitions), static_cast<int64_t>(where),
                               deadline, isolation_));
    for (const auto& [partition, offset] : found) positions_[partition.partition.value()] = offset;
    co_return Status{};
}

void Consumer::assign(std::map<int32_t, Offset> positions) {
    reads_all_ = false;
    positions_ = std::move(positions);
}

Task<Result<std::vector<ConsumedRecord>>> Consumer::poll(Duration wait) {
    Runtime& runtime = client_.runtime();
    const Instant until = runtime.now() + wait;
    trouble_.reset();
    unread_.reset();
    if (failure_) co_return std::unexpected(*std::exchange(failure_, std::nullopt));
    std::vector<ConsumedRecord> records = co_await poll_leaders(wait);
    if (!lost_.empty()) {
        const Status found = co_await find_lost(runtime.now() + kAnswerSlack);
        if (!found) note(found.error());
    }
    if (records.empty() && failure_) {
        co_return std::unexpected(*std::exchange(failure_, std::nullopt));
    }
    if (trouble_) {
        client_.forget(topic_);
        // A broker that is gone refuses at once: nobody gains by asking it a thousand times a second.
        if (records.empty())
            (void)co_await runtime.sleep_until(std::min(until, runtime.now() + backoff_.next()));
    } else {
        backoff_.reset();
    }
    co_return records;
}

void Consumer::note(Error error) {
    std::optional<Error>& kept = is_retriable(error.code) ? trouble_ : failure_;
    if (!kept) kept = std::move(error);
}

Task<std::vector<ConsumedRecord>> Consumer::poll_leaders(Duration wait) {
    const Instant start = client_.runtime().now();
    if (reads_all_ && start >= next_look_) {
        client_.forget(topic_);
        next_look_ = start + kBetweenLooks;
    }
    std::vector<ConsumedRecord> records;
    const auto topic = co_await client_.topic(topic_, false, start + wait + kAnswerSlack);
    if (!topic) {
        note(topic.error());
        co_return records;
    }
    follow(*topic);
    std::map<BrokerId, std::vector<int32_t>> by_leader;
    for (const auto& [partition, leader] : topic->leaders) {
        if (positions_.contains(partition)) by_leader[leader].push_back(partition);
    }
    if (by_leader.empty()) (void)co_await client_.runtime().sleep_until(start + wait);
    for (auto& [leader, partitions] : by_leader) {
        const Duration share =
            records.empty() ? wait / static_cast<int64_t>(by_leader.size()) : Duration{};
        auto some = co_await poll_leader(leader, partitions, share);
        if (some && records.empty()) {
            records = *std::move(some);
        } else if (some) {
            std::ranges::move(*some, std::back_inserter(records));
        } else {
            note(std::move(some).error());
        }
    }
    co_return records;
}

void Consumer::follow(const Topic& topic) {
    const bool is_other = !topic_id_.is_zero() && topic.id != topic_id_;
    topic_id_ = topic.id;
    if (is_other) {
        for (auto& [partition, position] : positions_) {
            if (position == Offset{0}) continue;
            gaps_.push_back({.partition = partition, .from = position, .to = Offset{0}});
            position = Offset{0};
        }
    }
    if (!reads_all_) return;
    for (const auto& [partition, leader] : topic.leaders) {
        positions_.try_emplace(partition, Offset{0});
    }
}

Task<Status> Consumer::find_lost(Instant deadline) {
    std::vector<TopicPartition> lost;
    for (const int32_t index : std::exchange(lost_, {})) {
        lost.push_back({topic_, PartitionIndex{index}});
    }
    // In this order no start lies behind its end.
    CO_TRY(const auto starts, co_await offsets_at(client_, lost, kLogStart, deadline));
    CO_TRY(const auto ends, co_await offsets_at(client_, lost, kLogEnd, deadline));
    for (const TopicPartition& partition : lost) {
        Offset& position = positions_[partition.partition.value()];
        const Offset to = std::clamp(position, starts.at(partition), ends.at(partition));
        if (to == position) continue;
        gaps_.push_back({.partition = partition.partition.value(), .from = position, .to = to});
        position = to;
    }
    co_return Status{};
}

protocol::FetchRequest Consumer::request_for(const std::vector<int32_t>& partitions,
                                             const Topic& topic,
                                             Duration wait) const {
    FetchPartitions asked;
    for (const int32_t partition : partitions) {
        auto& one = asked.emplace_back();
        one.partition = partition;
        // One that leads no more and does not know it would find the position out of range.
        const auto epoch = topic.epochs.find(partition);
        if (epoch != topic.epochs.end()) one.current_leader_epoch = epoch->second;
        one.fetch_offset = positions_.at(partition).value();
        one.partition_max_bytes = partition_bytes_;
    }
    return fetch_request({topic_, topic.id}, std::move(asked),
                         {isolation_, wait, /*min_bytes=*/1, kMaxFetchBytes});
}

Task<Result<std::vector<ConsumedRecord>>> Consumer::poll_leader(BrokerId leader,
                                                                std::vector<int32_t> partitions,
                                                                Duration wait) {
    const Instant deadline = client_.runtime().now() + wait + kAnswerSlack;
    CO_TRY(const Topic topic, co_await client_.topic(topic_, false, deadline));
    CO_TRY(Connection * connection, co_await client_.leader(topic_, partitions.front(), deadline));
    auto request = request_for(partitions, topic, wait);
    const int16_t at_most = topic.id.is_zero() ? kFirstFetchWithTopicId - 1 : 32767;
    CO_TRY(auto answer, co_await connection->call(request, deadline, at_most));
    if (answer.error_code != 0) {
        const auto code = static_cast<ErrorCode>(answer.error_code);
        co_return fail(code, fmt::format("cannot fetch from topic {}: {}", topic_, name_of(code)));
    }
    std::vector<ConsumedRecord> records;
    for (const auto& part : answer.responses) {
        for (const auto& data : part.partitions) {
            const Status taken = take(data, records);
            if (!taken) note(taken.error());
        }
    }
    if (marks_transactions_)
        co_await resolve_transactions(leader, std::move(request), at_most, records);
    co_return records;
}

Task<> Consumer::resolve_transactions(BrokerId leader,
                                      protocol::FetchRequest request,
                                      int16_t max_version,
                                      std::span<ConsumedRecord> records) {
    std::map<int32_t, std::deque<ConsumedRecord*>> open;
    for (ConsumedRecord& record : records) {
        if (record.transaction == TransactionOutcome::open)
            open[record.partition].push_back(&record);
    }
    request.isolation_level = static_cast<int8_t>(Isolation::read_committed);
    request.max_wait_ms = 0;
    auto& partitions = request.topics.front().partitions;
    for (bool has_progress = !open.empty(); std::exchange(has_progress, false);) {
        std::erase_if(partitions, [&open](const auto& one) { return open[one.partition].empty(); });
        if (partitions.empty()) co_return;
        for (auto& one : partitions) one.fetch_offset = open[one.partition].front()->offset.value();
        const Instant deadline = client_.runtime().now() + kAnswerSlack;
        const auto connection = co_await client_.broker(leader, deadline);
        if (!connection) co_return;
        const auto response = co_await (*connection)->call(request, deadline, max_version);
        if (!response) co_return;
        for (const auto& topic : response->responses) {
            for (const auto& data : topic.partitions)
                has_progress |= settle_records(data, open[data.partition_index]);
        }
    }
}

Status Consumer::take(const protocol::FetchResponse::PartitionData& data,
                      std::vector<ConsumedRecord>& out) {
    const auto code = static_cast<ErrorCode>(data.error_code);
    if (!positions_.contains(data.partition_index)) {
        return fail(ErrorCode::malformed,
                    "the Fetch response contains a partition that was not requested");
    }
    if (code == ErrorCode::offset_out_of_range) {
        lost_.push_back(data.partition_index);
        return {};
    }
    const Offset end{isolation_ == Isolation::read_committed ? data.last_stable_offset
                                                             : data.high_watermark};
    const bool is_behind = code == ErrorCode::none && positions_.at(data.partition_index) < end;
    if (code == ErrorCode::kafka_storage_error ||
        (is_behind && (!data.records || data.records->empty())))
        unread_ = data.partition_index;
    if (code != ErrorCode::none) {
        return fail(code, fmt::format("{}-{}: {}", topic_, data.partition_index, name_of(code)));
    }
    if (!data.records) return {};
    const Buffer bytes = data.records->flatten();
    BatchCursor batches(bytes.span(), BatchCursor::Crc::check);
    BatchStep step = batches.next();
    AbortFilter filter(data);
    for (; step == BatchStep::batch; step = batches.next()) {
        if (filter.is_aborted(batches.batch())) {
            Offset& position = positions_[data.partition_index];
            position = std::max(position, batches.batch().offset_end());
            continue;
        }
        TRY_STATUS(take_batch(data.partition_index, batches.batch(), out));
    }
    if (step == BatchStep::corrupt) return std::unexpected(batches.error());
    return {};  // A batch may be cut at the end; the next poll asks for it again.
}

Status Consumer::take_batch(int32_t partition,
                            const BatchView& batch,
                            std::vector<ConsumedRecord>& out) {
    Offset& position = positions_[partition];
    const size_t first = out.size();
    TRY_STATUS(append_records(batch, partition, position, codecs_, out));
    if (marks_transactions_ && batch.is_transactional() &&
        isolation_ == Isolation::read_uncommitted) {
        for (ConsumedRecord& record : std::span(out).subspan(first))
            record.transaction = TransactionOutcome::open;
    }
    position = std::max(position, batch.offset_end());
    return {};
}

}  // namespace ottla::client
