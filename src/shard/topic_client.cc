// SPDX-License-Identifier: Apache-2.0
#include "shard/topic_client.h"

#include <fmt/format.h>

#include <utility>

#include "client/topic_requests.h"
#include "config/node_facts.h"
#include "protocol/list_offsets.h"
#include "protocol/offset_for_leader_epoch.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::broker {

namespace {

constexpr std::chrono::milliseconds kLeaderTimeout{5000};
constexpr std::chrono::milliseconds kPollWait{500};
constexpr int32_t kPollBytes = 1024 * 1024;

/// The only partition of a response, unless it has an error.
template <class Topic, class Entry>
Result<Entry> only_partition(const std::vector<Topic>& topics,
                             std::vector<Entry> Topic::* partitions) {
    if (topics.size() != 1 || (topics[0].*partitions).size() != 1)
        return fail(ErrorCode::malformed, "the response does not match the requested partition");
    const Entry& entry = (topics[0].*partitions)[0];
    const ErrorCode code{entry.error_code};
    if (code != ErrorCode::none)
        return fail(code, fmt::format("the leader responded with {}", name_of(code)));
    return entry;
}

}  // namespace

TopicClient::TopicClient(const Services& services)
    : Sharded(services.router), services_(services), links_(services), polls_(services) {}

void TopicClient::abort_fenced() {
    links_.abort_fenced();
    polls_.abort_fenced();
}

Task<> TopicClient::close() {
    co_await links_.close();
    co_await polls_.close();
}

Result<TopicClient::Leader> TopicClient::leader_of(const PartitionKey& key) const {
    const metadata::TopicPtr topic = services_.metadata.image().topic(key.topic_id);
    const metadata::Partition* const partition = topic ? topic->partition(key.index) : nullptr;
    if (partition == nullptr)
        return fail(ErrorCode::unknown_topic_or_partition, "the topic does not exist");
    if (partition->leader == kNoBroker)
        return fail(ErrorCode::leader_not_available,
                    fmt::format("{}-{} has no leader", topic->name, key.index.value()));
    return Leader{partition->leader, partition->leader_epoch, topic->name};
}

template <class Request>
Task<Result<typename Request::Response>> TopicClient::call(BrokerLinks& links,
                                                           BrokerId broker,
                                                           Request request) {
    const Instant deadline = runtime().now() + 2 * kLeaderTimeout;
    CO_TRY(client::Connection* const connection, co_await links.to(broker, deadline));
    co_return co_await connection->call(std::move(request), deadline);
}

Task<Result<Offset>> TopicClient::append(PartitionKey key, Buffer batch) {
    CO_TRY(const Leader leader, leader_of(key));
    if (leader.id == services_.node.id) {
        auto work = [&](TopicClient& there) { return there.append_here(key, batch); };
        co_return co_await on(router().owner_of(key), work);
    }
    auto request = client::produce_request({leader.topic, key.topic_id},
                                           {{key.index.value(), batch}}, kLeaderTimeout);
    CO_TRY(const auto response, co_await call(links_, leader.id, std::move(request)));
    using Topic = protocol::ProduceResponse::TopicProduceResponse;
    CO_TRY(const auto result, only_partition(response.responses, &Topic::partition_responses));
    co_return Offset{result.base_offset} + BatchView(batch.span()).record_count();
}

Task<Result<Offset>> TopicClient::append_here(PartitionKey key, Buffer batch) {
    replication::Partition* const partition = services_.partitions.find(key);
    if (partition == nullptr) co_return std::unexpected(services_.partitions.why_missing(key));
    const auto appended = partition->append_as_leader({.records = std::move(batch)},
                                                      runtime().wall_time(), services_.codecs);
    if (!appended) co_return std::unexpected(appended.error().error);
    CO_TRY_STATUS(co_await partition->wait_committed(appended->end, appended->epoch,
                                                     runtime().now() + kLeaderTimeout));
    co_return appended->end;
}

Task<Result<Offset>> TopicClient::list_offset(PartitionKey key, OffsetSpec spec) {
    CO_TRY(const Leader leader, leader_of(key));
    if (leader.id == services_.node.id) {
        auto work = [&](TopicClient& there) { return there.list_offset_here(key, spec); };
        co_return co_await on(router().owner_of(key), work);
    }
    protocol::ListOffsetsRequest request;
    request.replica_id = kNoBroker.value();
    auto& topic = request.topics.emplace_back();
    topic.name = leader.topic;
    topic.partitions.push_back(
        {key.index.value(), leader.epoch.value(), static_cast<int64_t>(spec)});
    CO_TRY(const auto response, co_await call(links_, leader.id, std::move(request)));
    using Topic = protocol::ListOffsetsResponse::ListOffsetsTopicResponse;
    CO_TRY(const auto result, only_partition(response.topics, &Topic::partitions));
    co_return Offset{result.offset};
}

Task<Result<Offset>> TopicClient::list_offset_here(PartitionKey key, OffsetSpec spec) {
    replication::Partition* const partition = services_.partitions.find(key);
    if (partition == nullptr) co_return std::unexpected(services_.partitions.why_missing(key));
    const replication::ListOffsetsAsk params{.timestamp = static_cast<int64_t>(spec)};
    CO_TRY(const storage::TimestampedOffset found, co_await partition->list_offsets(params));
    co_return found.offset;
}

Task<Result<storage::EpochEnd>> TopicClient::end_of_epoch(PartitionKey key, LeaderEpoch epoch) {
    CO_TRY(const Leader leader, leader_of(key));
    protocol::OffsetForLeaderEpochRequest request;
    request.replica_id = services_.node.id.value();
    auto& topic = request.topics.emplace_back();
    topic.topic = leader.topic;
    topic.partitions.push_back({key.index.value(), leader.epoch.value(), epoch.value()});
    CO_TRY(const auto response, co_await call(links_, leader.id, std::move(request)));
    using Topic = protocol::OffsetForLeaderEpochResponse::OffsetForLeaderTopicResult;
    CO_TRY(const auto result, only_partition(response.topics, &Topic::partitions));
    co_return storage::EpochEnd{LeaderEpoch{result.leader_epoch}, Offset{result.end_offset}};
}

Task<Result<std::vector<TopicClient::Fetched>>> TopicClient::fetch(
    Uuid topic_id, std::vector<Position> positions) {
    CHECK(!positions.empty(), "a fetch names a partition");
    const PartitionKey first{topic_id, positions.front().index};
    CO_TRY(const Leader leader, leader_of(first));
    if (leader.id == services_.node.id) {
        auto work = [&](TopicClient& there) { return there.fetch_here(topic_id, positions); };
        co_return co_await on(router().owner_of(first), work);
    }
    client::FetchPartitions partitions;
    for (const Position& position : positions) {
        CO_TRY(const Leader current, leader_of({topic_id, position.index}));
        partitions.push_back({.partition = position.index.value(),
                              .current_leader_epoch = current.epoch.value(),
                              .fetch_offset = position.from.value(),
                              .partition_max_bytes = kPollBytes});
    }
    auto request =
        client::fetch_request({leader.topic, topic_id}, std::move(partitions),
                              {.max_wait = kPollWait, .min_bytes = 1, .max_bytes = kPollBytes});
    CO_TRY(const auto response, co_await call(polls_, leader.id, std::move(request)));
    if (response.error_code != 0)
        co_return fail(ErrorCode{response.error_code}, "the leader refused the fetch");
    std::vector<Fetched> results;
    for (const auto& one : response.responses) {
        for (const auto& data : one.partitions) {
            results.push_back({PartitionIndex{data.partition_index}, ErrorCode{data.error_code},
                               data.records ? data.records->flatten() : Buffer()});
        }
    }
    co_return results;
}

Task<Result<client::PartitionRecords>> TopicClient::read(PartitionKey key,
                                                         client::PartitionRead read) {
    CO_TRY(const Leader leader, leader_of(key));
    if (leader.id == services_.node.id) {
        auto work = [&](TopicClient& there) {
            return read_local_replica(there.services_.partitions, key, read);
        };
        co_return co_await on(router().owner_of(key), work);
    }
    auto request = read.request({leader.topic, key.topic_id}, key.index);
    CO_TRY(auto response, co_await call(links_, leader.id, std::move(request)));
    co_return client::only_partition_of(std::move(response));
}

Task<Result<client::PartitionRecords>> read_local_replica(const PartitionTable& partitions,
                                                          PartitionKey key,
                                                          client::PartitionRead read) {
    replication::Partition* const partition = partitions.find(key);
    if (partition == nullptr) co_return std::unexpected(partitions.why_missing(key));
    const Gate::Pass inside = partition->enter();
    const replication::FetchAsk params{
        .from = std::max(read.from, partition->log().log_start()),
        .max_bytes = static_cast<size_t>(read.max_bytes),
        .at_least_one = true,
        .from_any = true,
        .committed = read.isolation == client::Isolation::read_committed,
        .use = storage::ReadUse::internal};
    const replication::FetchAnswer result = co_await partition->fetch(params);
    if (result.error != ErrorCode::none) co_return fail(result.error);
    client::PartitionRecords data;
    data.high_watermark = result.high_watermark.value();
    data.last_stable_offset = result.last_stable_offset.value();
    auto& aborted = data.aborted_transactions.emplace();
    for (const storage::AbortedTransaction& one : result.aborted)
        aborted.push_back({one.producer.value(), one.first.value()});
    // A slice would keep its journal chunk.
    data.records.emplace().append(Buffer::copy_of(result.records.flatten().span()));
    co_return data;
}

/// After a wait it returns nothing, and the caller fetches again.
Task<std::vector<TopicClient::Fetched>> TopicClient::fetch_here(
    Uuid topic_id, std::span<const Position> positions) {
    std::vector<Fetched> results;
    replication::FetchWaiter waiter(runtime());
    std::vector<replication::FetchWatch> watches(positions.size());
    size_t bytes = 0;
    for (size_t i = 0; i < positions.size() && bytes < kPollBytes; ++i) {
        const PartitionKey key{topic_id, positions[i].index};
        replication::Partition* const partition = services_.partitions.find(key);
        if (partition == nullptr) {
            results.push_back({key.index, services_.partitions.why_missing(key).code, {}});
            continue;
        }
        const Gate::Pass inside = partition->enter();
        const replication::FetchAsk params{.from = positions[i].from,
                                           .max_bytes = kPollBytes,
                                           .at_least_one = true,
                                           .use = storage::ReadUse::internal};
        const replication::FetchAnswer result = co_await partition->fetch(params);
        bytes += result.records.size();
        watches[i].waiter = &waiter;
        if (result.error != ErrorCode::none || !result.records.empty()) {
            // A slice would keep its journal chunk.
            results.push_back(
                {key.index, result.error, Buffer::copy_of(result.records.flatten().span())});
        } else if (!partition->watch(watches[i], replication::FetchView::after(params, result))) {
            waiter.stir();
        }
    }
    if (results.empty()) co_await waiter.park(runtime().now() + kPollWait);
    co_return results;
}

}  // namespace ottla::broker
