// SPDX-License-Identifier: Apache-2.0
#include "client/share_consumer.h"

#include <fmt/format.h>

#include "base/uuid.h"
#include "protocol/share_group_heartbeat.h"

namespace ottla::client {

namespace {

constexpr Duration kShareTimeout = std::chrono::seconds(30);
constexpr Duration kCloseTimeout = std::chrono::seconds(5);
constexpr Duration kUnassignedInterval = std::chrono::milliseconds(100);
constexpr int32_t kShareFetchBytes = 50 * 1024 * 1024;
constexpr int32_t kFinalEpoch = -1;

/// Errors after which the member or its session starts over are reported as retriable ones.
Status status_of(int16_t wire, const std::optional<std::string>& message) {
    const ErrorCode code{wire};
    if (code == ErrorCode::none) return {};
    const bool starts_over = code == ErrorCode::share_session_not_found ||
                             code == ErrorCode::invalid_share_session_epoch ||
                             code == ErrorCode::share_session_limit_reached ||
                             code == ErrorCode::unknown_member_id ||
                             code == ErrorCode::fenced_member_epoch;
    return fail(starts_over ? ErrorCode::network_exception : code,
                message.value_or(std::string(name_of(code))));
}

/// The entry of a topic, in a list that is built in the order of the ids.
template <class Entry>
Entry& entry_for(std::vector<Entry>& topics, const Uuid& id) {
    if (topics.empty() || topics.back().topic_id != id) topics.emplace_back().topic_id = id;
    return topics.back();
}

/// A share session belongs to one broker, so it cannot follow a leader that moves during the connect.
Task<Result<Connection*>> connect_if_leader(
    Client& client, BrokerId broker, std::string name, int32_t partition, Instant deadline) {
    CO_TRY_STATUS(co_await client.leader(name, partition, deadline));
    CO_TRY(const Topic topic, co_await client.topic(name, false, deadline));
    const auto leader = topic.leaders.find(partition);
    if (leader != topic.leaders.end() && leader->second == broker)
        co_return co_await client.broker(broker, deadline);
    co_return fail(ErrorCode::not_leader_or_follower,
                   fmt::format("{}-{} has a new leader", name, partition));
}

}  // namespace

ShareConsumer::ShareConsumer(Client& client, std::string group, std::vector<std::string> topics)
    : client_(client), group_(std::move(group)), topics_(std::move(topics)) {
    const uint64_t high = client.runtime().random();
    id_ = to_string(make_uuid(high, client.runtime().random()));
}

void ShareConsumer::forget_leaders() {
    for (const std::string& topic : topics_) client_.forget(topic);
}

Task<Status> ShareConsumer::heartbeat() {
    Runtime& runtime = client_.runtime();
    const Instant deadline =
        runtime.now() + (member_epoch_ == kFinalEpoch ? kCloseTimeout : kShareTimeout);
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group_, deadline));
    protocol::ShareGroupHeartbeatRequest request{.group_id = group_,
                                                 .member_id = id_,
                                                 .member_epoch = member_epoch_,
                                                 .subscribed_topic_names = topics_};
    CO_TRY(const auto response,
           co_await coordinator.connection->call(std::move(request), deadline));
    member_epoch_ = response.error_code == 0 ? response.member_epoch : 0;
    CO_TRY_STATUS(status_of(response.error_code, response.error_message));
    if (response.assignment) {
        assigned_.clear();
        for (const auto& topic : response.assignment->topic_partitions) {
            for (const int32_t index : topic.partitions) assigned_.emplace(topic.topic_id, index);
        }
    }
    forget_leaders();
    const Duration interval = std::chrono::milliseconds(response.heartbeat_interval_ms);
    next_heartbeat_ = runtime.now() + (is_assigned() ? interval : kUnassignedInterval);
    co_return Status();
}

Task<Result<std::map<BrokerId, ShareConsumer::Partitions>>> ShareConsumer::find_leaders() {
    std::map<BrokerId, Partitions> leaders;
    for (const std::string& name : topics_) {
        CO_TRY(const Topic topic,
               co_await client_.topic(name, false, client_.runtime().now() + kShareTimeout));
        names_[topic.id] = name;
        for (const auto& [index, leader] : topic.leaders) {
            if (leader != kNoBroker && assigned_.contains({topic.id, index}))
                leaders[leader].emplace(topic.id, index);
        }
    }
    co_return leaders;
}

Task<Result<ShareConsumer::Records>> ShareConsumer::poll(Duration wait, int32_t max_records) {
    held_.clear();
    if (client_.runtime().now() >= next_heartbeat_) CO_TRY_STATUS(co_await heartbeat());
    CO_TRY(const auto leaders, co_await find_leaders());
    if (leaders.empty()) (void)co_await client_.runtime().sleep_for(kUnassignedInterval);
    // All brokers are tried without waiting first, so that an idle one does not slow down a busy one.
    for (int64_t i = 0; i < 2 * std::ssize(leaders); ++i) {
        auto next = leaders.upper_bound(last_leader_);
        if (next == leaders.end()) next = leaders.begin();
        last_leader_ = next->first;
        const Duration part = i < std::ssize(leaders) ? Duration() : wait / std::ssize(leaders);
        Result<Records> records = co_await fetch(last_leader_, next->second, part, max_records);
        if (!records) {
            sessions_.erase(last_leader_);
            held_.clear();
            forget_leaders();
        }
        if (!records || !held_.empty()) co_return records;
    }
    co_return Records();
}

Task<Result<ShareConsumer::Records>> ShareConsumer::fetch(BrokerId leader,
                                                          Partitions wanted,
                                                          Duration wait,
                                                          int32_t max_records) {
    Session& session = sessions_[leader];
    if (session.partitions != wanted || session.epoch >= INT32_MAX - 1)
        session = {0, std::move(wanted)};
    protocol::ShareFetchRequest request{
        .group_id = group_,
        .member_id = id_,
        .share_session_epoch = session.epoch++,
        .max_wait_ms = static_cast<int32_t>(wait / std::chrono::milliseconds(1)),
        .min_bytes = 1,
        .max_bytes = kShareFetchBytes,
        .max_records = max_records,
        .batch_size = max_records,
        .share_acquire_mode = 1};
    if (request.share_session_epoch == 0) {
        for (const auto& [id, index] : session.partitions)
            entry_for(request.topics, id).partitions.push_back({index, {}});
    }
    const Instant deadline = client_.runtime().now() + wait + kShareTimeout;
    const auto first = *session.partitions.begin();
    CO_TRY(
        Connection* const connection,
        co_await connect_if_leader(client_, leader, names_[first.first], first.second, deadline));
    CO_TRY(const auto response, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(status_of(response.error_code, response.error_message));
    Records records;
    Status failure;
    for (const auto& topic : response.responses) {
        for (const auto& data : topic.partitions) {
            if (failure) failure = status_of(data.error_code, data.error_message);
            if (!data.acquired_records.empty())
                CO_TRY_STATUS(decode(topic.topic_id, data, max_records, records));
        }
    }
    if (!failure) forget_leaders();
    if (held_.empty()) CO_TRY_STATUS(failure);
    co_return records;
}

Status ShareConsumer::decode(const Uuid& topic,
                             const protocol::ShareFetchResponse::PartitionData& data,
                             int32_t& left,
                             Records& out) {
    std::vector<ConsumedRecord> all;
    const Buffer bytes = data.records.flatten();
    BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
    const Offset first{data.acquired_records.front().first_offset};
    while (cursor.next() == BatchStep::batch) {
        TRY_STATUS(append_records(cursor.batch(), data.partition_index, first, codecs_, all));
    }
    if (cursor.next() == BatchStep::corrupt) return std::unexpected(cursor.error());

    auto& held = entry_for(held_, topic).partitions.emplace_back();
    held.partition_index = data.partition_index;
    auto& batches = held.acknowledgement_batches;
    const auto note = [&batches](int64_t from, int64_t last, Acknowledgement type) {
        if (last < from) return;
        const bool extends = !batches.empty() && batches.back().last_offset + 1 == from &&
                             batches.back().acknowledge_types[0] == std::to_underlying(type);
        if (!extends) batches.push_back({from, last, {std::to_underlying(type)}});
        batches.back().last_offset = last;
    };
    auto record = all.begin();
    for (const auto& range : data.acquired_records) {
        int64_t next = range.first_offset;
        for (; record != all.end() && record->offset.value() <= range.last_offset; ++record) {
            const int64_t offset = record->offset.value();
            if (offset < next) continue;
            note(next, offset - 1, Acknowledgement::gap);
            next = offset + 1;
            // A broker without KIP-1206 may acquire more than was requested.
            note(offset, offset, left > 0 ? Acknowledgement::accept : Acknowledgement::release);
            if (left == 0) continue;
            --left;
            record->delivery_count = range.delivery_count;
            out[names_[topic]].push_back(std::move(*record));
        }
        note(next, range.last_offset, Acknowledgement::gap);
    }
    return {};
}

Task<Status> ShareConsumer::acknowledge(Acknowledgement type, RecordIds rejected) {
    if (held_.empty()) co_return Status();
    const auto type_of = [&](const Uuid& topic, int32_t partition, int64_t offset) {
        const bool is_rejected =
            !rejected.empty() && rejected.contains({names_[topic], partition, Offset{offset}});
        return std::to_underlying(is_rejected ? Acknowledgement::reject : type);
    };
    for (auto& topic : held_) {
        for (auto& partition : topic.partitions) {
            for (auto& batch : partition.acknowledgement_batches) {
                std::vector<int8_t>& types = batch.acknowledge_types;
                if (types[0] != std::to_underlying(Acknowledgement::accept)) continue;
                types.clear();
                for (int64_t at = batch.first_offset; at <= batch.last_offset; ++at)
                    types.push_back(type_of(topic.topic_id, partition.partition_index, at));
            }
        }
    }
    co_return co_await send_acknowledgements(last_leader_, sessions_[last_leader_].epoch++,
                                             client_.runtime().now() + kShareTimeout);
}

Task<Status> ShareConsumer::send_acknowledgements(BrokerId leader,
                                                  int32_t epoch,
                                                  Instant deadline) {
    protocol::ShareAcknowledgeRequest request{.group_id = group_,
                                              .member_id = id_,
                                              .share_session_epoch = epoch,
                                              .topics = std::exchange(held_, {})};
    CO_TRY(Connection* const connection, co_await client_.broker(leader, deadline));
    CO_TRY(const auto response, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(status_of(response.error_code, response.error_message));
    for (const auto& topic : response.responses) {
        for (const auto& one : topic.partitions)
            CO_TRY_STATUS(status_of(one.error_code, one.error_message));
    }
    co_return Status();
}

Task<> ShareConsumer::close() {
    held_.clear();
    const Instant deadline = client_.runtime().now() + kCloseTimeout;
    for (const auto& [leader, session] : sessions_)
        (void)co_await send_acknowledgements(leader, kFinalEpoch, deadline);
    sessions_.clear();
    if (std::exchange(member_epoch_, kFinalEpoch) != 0) (void)co_await heartbeat();
}

}  // namespace ottla::client
