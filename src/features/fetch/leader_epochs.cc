// SPDX-License-Identifier: Apache-2.0
// OffsetForLeaderEpoch (KIP-101, KIP-320): where a leader epoch ended, so that a reader of another leader's records
// finds what both have (trap 55).
#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"
#include "server/by_owner.h"
#include "server/common.h"
#include "shard/partition_table.h"

namespace ottla::server {

namespace {

using protocol::OffsetForLeaderEpochRequest;
using protocol::OffsetForLeaderEpochResponse;
struct EpochEndItem {
    broker::PartitionKey key;
    LeaderEpoch epoch;
    /// Of the partition, as the caller knows it.
    LeaderEpoch current;
};

Task<std::vector<Result<storage::EpochEnd>>> epoch_end_on_owner(broker::Fetch& owner,
                                                                std::vector<EpochEndItem> items) {
    std::vector<Result<storage::EpochEnd>> results;
    results.reserve(items.size());
    const Instant open_by = owner.runtime().now() + broker::PartitionTable::kOpenTimeout;
    for (const EpochEndItem& item : items) {
        replication::Partition* partition = owner.partitions().find(item.key);
        if (partition == nullptr)
            partition = co_await owner.partitions().find_when_open(item.key, open_by);
        if (partition == nullptr) {
            results.push_back(std::unexpected(owner.partitions().why_missing(item.key)));
            continue;
        }
        results.push_back(partition->end_of_epoch(item.epoch, item.current));
    }
    co_return results;
}

using Asked = ByOwner<EpochEndItem>;

/// Every partition has its place in the answer; given back are those that somebody has to be asked about.
Asked place_answers(const FetchContext& context,
                    const OffsetForLeaderEpochRequest& request,
                    OffsetForLeaderEpochResponse& response) {
    Asked asked;
    for (const auto& wanted : request.topics) {
        const metadata::TopicPtr topic = context.image().topic(wanted.topic);
        auto& answers = response.topics.emplace_back();
        answers.topic = wanted.topic;
        const bool allowed =
            context.may_cluster(security::Operation::cluster_action, Audited::if_allowed) ||
            context.may(security::Operation::describe, security::ResourceType::topic, wanted.topic);
        for (const auto& partition : wanted.partitions) {
            auto& answer = answers.partitions.emplace_back();
            answer.partition = partition.partition;
            const PartitionIndex index{partition.partition};
            if (!allowed) {
                answer.error_code = to_wire(ErrorCode::topic_authorization_failed);
                continue;
            }
            if (!topic || topic->partition(index) == nullptr) {
                answer.error_code = to_wire(ErrorCode::unknown_topic_or_partition);
                continue;
            }
            const broker::PartitionKey key{topic->id, index};
            asked.add(context.router().owner_of(key),
                      {key, LeaderEpoch{partition.leader_epoch},
                       LeaderEpoch{partition.current_leader_epoch}},
                      {response.topics.size() - 1, answers.partitions.size() - 1});
        }
    }
    return asked;
}

}  // namespace

Task<OffsetForLeaderEpochResponse> handle_offset_for_leader_epoch(
    FetchContext context, OffsetForLeaderEpochRequest request) {
    OffsetForLeaderEpochResponse response;
    auto asking = ask<Result<storage::EpochEnd>>(context, place_answers(context, request, response),
                                                 &epoch_end_on_owner);
    const auto answers = co_await std::move(asking);
    for (const auto& [place, found] : answers) {
        auto& answer = response.topics[place.topic].partitions[place.partition];
        if (!found) {
            answer.error_code = to_wire(found.error().code);
            continue;
        }
        answer.leader_epoch = found->epoch.value();
        answer.end_offset = found->end.value();
    }
    co_return response;
}

}  // namespace ottla::server
