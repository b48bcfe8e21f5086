// SPDX-License-Identifier: Apache-2.0
// DescribeTopicPartitions (KIP-966): topics by name, in pages. A page ends with a cursor, the topic and the
// partition that the next one begins with, and holds at most max.request.partition.size.limit partitions.
#include <algorithm>
#include <set>

#include "base/settings/requests.h"
#include "base/time_slice.h"
#include "config/topic_config.h"
#include "controller/placement.h"
#include "features/administration/apis.h"
#include "server/common.h"

namespace ottla::server {

namespace {

using protocol::DescribeTopicPartitionsRequest;
using protocol::DescribeTopicPartitionsResponse;
using DescribedTopic = DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic;
using DescribedPartition =
    DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponsePartition;

std::vector<int32_t> broker_numbers(const std::vector<BrokerId>& brokers) {
    std::vector<int32_t> ids;
    for (const BrokerId id : brokers) ids.push_back(id.value());
    return ids;
}

DescribedPartition description(const Context& context,
                               PartitionIndex index,
                               const metadata::Partition& partition) {
    DescribedPartition answer;
    answer.partition_index = index.value();
    answer.leader_epoch = partition.leader_epoch.value();
    answer.replica_nodes = broker_numbers(partition.replicas);
    answer.isr_nodes = broker_numbers(partition.isr);
    answer.eligible_leader_replicas = broker_numbers(partition.eligible);
    answer.last_known_elr = broker_numbers(partition.last_known_eligible);
    answer.offline_replicas = controller::offline_replicas(context.image(), partition);
    // One that this client cannot reach is none; unlike Metadata this answer has no error for it.
    const metadata::Broker* const leader = context.image().broker(partition.leader);
    const bool reachable =
        context.image().is_alive(partition.leader) && endpoint_for(context, *leader);
    answer.leader_id = reachable ? partition.leader.value() : kNoBroker.value();
    return answer;
}

DescribedTopic missing(const std::string& name) {
    DescribedTopic answer;
    answer.name = name;
    answer.error_code = to_wire(is_valid_topic_name(name) ? ErrorCode::unknown_topic_or_partition
                                                          : ErrorCode::invalid_topic_exception);
    answer.is_internal = broker::is_internal_topic(name);
    return answer;
}

/// One page on its way.
class Page {
public:
    Page(const Context& context, size_t room) : context_(context), room_(room) {}

    /// From partition `first` on. False: the page ends here.
    bool add(const metadata::Topic& topic, int32_t first) {
        if (is_full(topic.name)) return false;
        DescribedTopic& answer = response_.topics.emplace_back();
        answer.name = topic.name;
        answer.topic_id = topic.id;
        answer.is_internal = broker::is_internal_topic(topic.name);
        answer.topic_authorized_operations =
            context_.operations(security::ResourceType::topic, topic.name);
        for (auto at = topic.partitions.lower_bound(PartitionIndex{first});
             at != topic.partitions.end(); ++at) {
            if (room_ == 0) {
                end_at(topic.name, at->first.value());
                return false;
            }
            answer.partitions.push_back(description(context_, at->first, *at->second));
            --room_;
        }
        return true;
    }
    bool add_missing(const std::string& name) {
        if (is_full(name)) return false;
        response_.topics.push_back(missing(name));
        response_.topics.back().topic_authorized_operations =
            context_.operations(security::ResourceType::topic, name);
        return true;
    }
    /// Whether it exists is not told.
    bool add_hidden(const std::string& name) {
        if (is_full(name)) return false;
        DescribedTopic& answer = response_.topics.emplace_back();
        answer.name = name;
        answer.error_code = to_wire(ErrorCode::topic_authorization_failed);
        return true;
    }
    DescribeTopicPartitionsResponse finish() { return std::move(response_); }

private:
    bool is_full(const std::string& next) {
        if (room_ == 0) end_at(next, 0);
        return room_ == 0;
    }
    void end_at(const std::string& topic, int32_t partition) {
        response_.next_cursor.emplace();
        response_.next_cursor->topic_name = topic;
        response_.next_cursor->partition_index = partition;
    }

    const Context& context_;
    size_t room_;
    DescribeTopicPartitionsResponse response_;
};

DescribeTopicPartitionsResponse refuse_topics(const DescribeTopicPartitionsRequest& request) {
    DescribeTopicPartitionsResponse response;
    for (const auto& topic : request.topics) {
        DescribedTopic& answer = response.topics.emplace_back();
        answer.name = topic.name;
        answer.error_code = to_wire(ErrorCode::invalid_request);
    }
    return response;
}

}  // namespace

Task<DescribeTopicPartitionsResponse> handle_describe_topic_partitions(
    Context context, DescribeTopicPartitionsRequest request) {
    const std::string from = request.cursor ? request.cursor->topic_name : "";
    const int32_t from_partition = request.cursor ? request.cursor->partition_index : 0;
    std::set<std::string> names;
    TimeSlice slice(context.runtime());
    for (const auto& topic : request.topics) {
        if (slice.is_over()) co_await slice.yield();
        if (topic.name >= from) names.insert(topic.name);
    }
    const bool lost_its_place = request.cursor && !request.topics.empty() && !names.contains(from);
    if (from_partition < 0 || lost_its_place) co_return refuse_topics(request);

    const int64_t most =
        std::min<int64_t>(context.settings().number(setting::kMaxRequestPartitionSizeLimit),
                          request.response_partition_limit);
    Page page(context, static_cast<size_t>(std::max<int64_t>(most, 1)));
    const auto first_of = [&](std::string_view name) { return name == from ? from_partition : 0; };
    const auto may_see = [&](std::string_view name) {
        return context.may(security::Operation::describe, security::ResourceType::topic, name,
                           request.topics.empty() ? Audited::never : Audited::always);
    };
    if (request.topics.empty()) {
        const auto& topics = context.image().topics;
        for (auto at = topics.lower_bound(from); at != topics.end(); ++at) {
            if (may_see(at->first) && !page.add(*at->second, first_of(at->first))) break;
        }
        co_return page.finish();
    }
    for (const std::string& name : names) {
        if (slice.is_over()) co_await slice.yield();
        if (!may_see(name)) {
            if (!page.add_hidden(name)) break;
            continue;
        }
        const metadata::TopicPtr topic = context.image().topic(name);
        if (!(topic ? page.add(*topic, first_of(name)) : page.add_missing(name))) break;
    }
    co_return page.finish();
}

}  // namespace ottla::server
