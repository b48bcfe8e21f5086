// SPDX-License-Identifier: Apache-2.0
#include "config/topic_config.h"
#include "features/administration/administration.h"
#include "features/administration/apis.h"
#include "metadata/topic_guards.h"
#include "server/by_owner.h"
#include "server/common.h"
#include "shard/partition_table.h"

namespace ottla::server {

namespace {

using protocol::DeleteRecordsRequest;
using protocol::DeleteRecordsResponse;
using PartitionAnswer = DeleteRecordsResponse::DeleteRecordsPartitionResult;
struct DeleteRecordsItem {
    broker::PartitionKey key;
    Offset before;
};

/// Low watermarks; what is deleted stays deleted over a power cut, and is deleted on every live or electable replica.
Task<std::vector<Result<Offset>>> delete_on_owner(broker::Administration& owner,
                                                  std::vector<DeleteRecordsItem> items,
                                                  Duration timeout) {
    broker::PartitionTable& partitions = owner.partitions();
    const Instant deadline = owner.runtime().now() + timeout;
    std::vector<Result<Offset>> results;
    results.reserve(items.size());
    const Instant open_by = owner.runtime().now() + broker::PartitionTable::kOpenTimeout;
    for (const DeleteRecordsItem& item : items) {
        replication::Partition* partition = partitions.find(item.key);
        if (partition == nullptr) partition = co_await partitions.find_when_open(item.key, open_by);
        if (partition == nullptr) {
            results.push_back(std::unexpected(partitions.why_missing(item.key)));
            continue;
        }
        auto deleting = partition->delete_records(item.before, deadline);
        Result<Offset> result = co_await std::move(deleting);
        results.push_back(std::move(result));
    }
    co_return results;
}

using Asked = ByOwner<DeleteRecordsItem>;

void fill(PartitionAnswer& answer, const Result<Offset>& low_watermark) {
    if (low_watermark) {
        answer.low_watermark = low_watermark->value();
    } else {
        answer.error_code = to_wire(low_watermark.error().code);
    }
}

/// Every partition has its place in the answer; given back are those that somebody has to be asked about.
Asked place_answers(const AdminContext& context,
                    const DeleteRecordsRequest& request,
                    DeleteRecordsResponse& response) {
    Asked asked;
    for (size_t t = 0; t < request.topics.size(); ++t) {
        const auto& wanted = request.topics[t];
        const metadata::TopicPtr topic = context.image().topic(wanted.name);
        auto& answers = response.topics.emplace_back();
        answers.name = wanted.name;
        const bool allowed =
            context.may(security::Operation::remove, security::ResourceType::topic, wanted.name);
        for (const auto& partition : wanted.partitions) {
            PartitionAnswer& answer = answers.partitions.emplace_back();
            answer.partition_index = partition.partition_index;
            answer.low_watermark = kNoOffset.value();
            const PartitionIndex index{partition.partition_index};
            if (!allowed) {
                answer.error_code = to_wire(ErrorCode::topic_authorization_failed);
            } else if (!topic || topic->partition(index) == nullptr) {
                answer.error_code = to_wire(ErrorCode::unknown_topic_or_partition);
            } else if (broker::is_internal_topic(wanted.name)) {
                answer.error_code = to_wire(ErrorCode::invalid_topic_exception);
            } else if (!metadata::check_record_deletion(context.image(), wanted.name)) {
                answer.error_code = to_wire(ErrorCode::policy_violation);
            } else {
                const broker::PartitionKey key{topic->id, index};
                asked.add(context.router().owner_of(key), {key, Offset{partition.offset}},
                          {t, answers.partitions.size() - 1});
            }
        }
    }
    return asked;
}

}  // namespace

Task<DeleteRecordsResponse> handle_delete_records(AdminContext context,
                                                  DeleteRecordsRequest request) {
    DeleteRecordsResponse response;
    const Duration timeout = std::chrono::milliseconds(std::max(request.timeout_ms, 0));
    auto asking = ask<Result<Offset>>(
        context, place_answers(context, request, response),
        [timeout](broker::Administration& there, std::vector<DeleteRecordsItem> items) {
            return delete_on_owner(there, std::move(items), timeout);
        });
    const auto answers = co_await std::move(asking);
    for (const auto& [place, low_watermark] : answers) {
        fill(response.topics[place.topic].partitions[place.partition], low_watermark);
    }
    co_return response;
}

}  // namespace ottla::server
