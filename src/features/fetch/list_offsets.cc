// SPDX-License-Identifier: Apache-2.0
#include <map>

#include "base/interval.h"
#include "base/settings/remote_storage.h"
#include "base/time_slice.h"
#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"
#include "ottla/fan_out.h"
#include "server/by_owner.h"
#include "server/common.h"
#include "shard/partition_table.h"

namespace ottla::server {

namespace {

using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using ListedPartition = ListOffsetsResponse::ListOffsetsPartitionResponse;
struct ListOffsetsItem {
    broker::PartitionKey key;
    replication::ListOffsetsAsk ask;
};

Task<Status> search_remote(broker::Fetch& owner,
                           ListOffsetsItem item,
                           Instant began,
                           Result<storage::TimestampedOffset>& result) {
    item.ask.timeout -= owner.runtime().now() - began;
    replication::Partition* const partition = owner.partitions().find(item.key);
    if (partition == nullptr) {
        result = std::unexpected(owner.partitions().why_missing(item.key));
    } else {
        result = co_await partition->list_offsets(item.ask);
    }
    co_return Status();
}

Task<std::vector<Result<storage::TimestampedOffset>>> list_offsets_on_owner(
    broker::Fetch& owner, std::vector<ListOffsetsItem> items) {
    std::vector<Result<storage::TimestampedOffset>> results;
    results.reserve(items.size());
    const Instant open_by = owner.runtime().now() + broker::PartitionTable::kOpenTimeout;
    std::vector<size_t> remote;
    TimeSlice slice(owner.runtime());
    for (const ListOffsetsItem& item : items) {
        if (slice.is_over()) co_await slice.yield();
        replication::Partition* partition = owner.partitions().find(item.key);
        if (partition == nullptr)
            partition = co_await owner.partitions().find_when_open(item.key, open_by);
        if (partition == nullptr) {
            results.push_back(std::unexpected(owner.partitions().why_missing(item.key)));
            continue;
        }
        if (item.ask.timestamp >= 0 && partition->log().has_remote_part()) {
            remote.push_back(results.size());
            results.emplace_back();
            continue;
        }
        auto reading = partition->list_offsets(item.ask);
        Result<storage::TimestampedOffset> result = co_await std::move(reading);
        results.push_back(std::move(result));
    }
    constexpr size_t kMaxRemoteSearches = 32;
    auto search = [&, began = owner.runtime().now()](size_t i) {
        return search_remote(owner, items[remote[i]], began, results[remote[i]]);
    };
    (void)co_await fan_out(owner.runtime(), remote.size(), kMaxRemoteSearches, search);
    co_return results;
}

using OffsetLookups = ByOwner<ListOffsetsItem>;

/// The first version that knows a negative timestamp: latest, earliest, max timestamp (KIP-734),
/// earliest local (KIP-405), latest tiered (KIP-1005), earliest pending upload (KIP-1023).
bool knows(int16_t version, int64_t timestamp) {
    if (timestamp >= -2) return true;
    switch (timestamp) {
        case -3: return version >= 7;
        case -4: return version >= 8;
        case -5: return version >= 9;
        case -6: return version >= 11;
        default: return false;
    }
}

constexpr int16_t kFirstNotAvailable = 5;

void fill(ListedPartition& answer,
          const Result<storage::TimestampedOffset>& found,
          int16_t version) {
    if (!found) {
        const ErrorCode code = found.error().code;
        const bool is_old =
            code == ErrorCode::offset_not_available && version < kFirstNotAvailable;  // Trap 54.
        answer.error_code = to_wire(is_old ? ErrorCode::leader_not_available : code);
        return;
    }
    answer.timestamp = found->timestamp.value();
    answer.offset = found->offset.value();
    answer.leader_epoch = found->leader_epoch.value();
}

/// Every partition has its place in the answer; given back are those that somebody has to be asked about.
Task<OffsetLookups> place_lookups(const FetchContext& context,
                                  const ListOffsetsRequest& request,
                                  ListOffsetsResponse& response) {
    const Duration timeout =
        interval_of(request.timeout_ms > 0
                        ? request.timeout_ms
                        : context.settings().number(setting::kRemoteListOffsetsRequestTimeoutMs));
    OffsetLookups asked;
    std::map<std::pair<std::string, int32_t>, size_t> seen;
    TimeSlice slice(context.runtime());
    for (const auto& topic : request.topics) {
        if (slice.is_over()) co_await slice.yield();
        for (const auto& partition : topic.partitions)
            ++seen[{topic.name, partition.partition_index}];
    }
    for (size_t t = 0; t < request.topics.size(); ++t) {
        if (slice.is_over()) co_await slice.yield();
        const auto& wanted = request.topics[t];
        const metadata::TopicPtr topic = context.image().topic(wanted.name);
        auto& answers = response.topics.emplace_back();
        answers.name = wanted.name;
        const bool allowed =
            context.may(security::Operation::describe, security::ResourceType::topic, wanted.name);
        for (const auto& partition : wanted.partitions) {
            ListedPartition& answer = answers.partitions.emplace_back();
            answer.partition_index = partition.partition_index;
            const PartitionIndex index{partition.partition_index};
            if (!allowed) {
                answer.error_code = to_wire(ErrorCode::topic_authorization_failed);
            } else if (seen[{wanted.name, partition.partition_index}] > 1) {
                answer.error_code = to_wire(ErrorCode::invalid_request);
            } else if (!knows(context.version(), partition.timestamp)) {
                answer.error_code = to_wire(ErrorCode::unsupported_version);
            } else if (!topic || topic->partition(index) == nullptr) {
                answer.error_code = to_wire(ErrorCode::unknown_topic_or_partition);
            } else {
                const broker::PartitionKey key{topic->id, index};
                const replication::ListOffsetsAsk question{
                    .timestamp = partition.timestamp,
                    .current_leader_epoch = LeaderEpoch{partition.current_leader_epoch},
                    .replica = BrokerId{request.replica_id},
                    .committed = request.isolation_level == 1,
                    .timeout = timeout};
                asked.add(context.router().owner_of(key), {key, question},
                          {t, answers.partitions.size() - 1});
            }
        }
    }
    co_return asked;
}

}  // namespace

Task<ListOffsetsResponse> handle_list_offsets(FetchContext context, ListOffsetsRequest request) {
    ListOffsetsResponse response;
    OffsetLookups lookups = co_await place_lookups(context, request, response);
    auto asking = ask<Result<storage::TimestampedOffset>>(context, std::move(lookups),
                                                          &list_offsets_on_owner);
    const auto answers = co_await std::move(asking);
    for (const auto& [place, found] : answers) {
        fill(response.topics[place.topic].partitions[place.partition], found, context.version());
    }
    co_return response;
}

}  // namespace ottla::server
