// SPDX-License-Identifier: Apache-2.0
// DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets.
#include "features/groups/handlers/share_offsets.h"

#include <fmt/format.h>

#include "config/internal_topic_names.h"
#include "features/groups/handlers/coordinator_call.h"
#include "features/groups/membership.h"
#include "features/groups/share/share_state_driver.h"
#include "protocol/alter_share_group_offsets.h"
#include "protocol/delete_share_group_offsets.h"
#include "protocol/describe_share_group_offsets.h"
#include "server/api_row.h"
#include "server/repeats.h"

namespace ottla::server {

namespace {

using coordinator::error_response;
using coordinator::ShareStateChange;
using coordinator::ShareStatePlan;
using protocol::AlterShareGroupOffsetsResponse;
using protocol::DeleteShareGroupOffsetsResponse;
using protocol::DescribeShareGroupOffsetsResponse;
using security::Operation;
using security::ResourceType;
using RequestedGroup =
    protocol::DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
using GroupStartOffsets = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
using PartitionStartOffset =
    DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;
using Deliveries = std::map<std::string, std::vector<broker::ShareDelivery>>;

template <class Part>
void set_error(Part& part, const Error& error) {
    part.error_code = wire_code(error.code);
    part.error_message = error.detail;
}

Error no_such_partition(std::string_view topic, int32_t index) {
    return {ErrorCode::unknown_topic_or_partition,
            fmt::format("Partition {}-{} does not exist.", topic, index)};
}

Result<metadata::TopicPtr> readable_topic(const Context& context, const std::string& name) {
    if (!context.may(Operation::read, ResourceType::topic, name))
        return std::unexpected(controller::not_authorized(ResourceType::topic));
    if (metadata::TopicPtr topic = context.image().topic(name)) return topic;
    return fail(ErrorCode::unknown_topic_or_partition,
                fmt::format("Topic {} does not exist.", name));
}

bool is_visible(const Context& context, const std::string& topic) {
    return context.may(Operation::describe, ResourceType::topic, topic, Audited::never);
}

/// The partitions to describe, without offsets yet.
Task<GroupStartOffsets> select_partitions(GroupContext context, RequestedGroup request) {
    GroupStartOffsets group;
    if (request.topics) {
        for (const auto& named : *request.topics) {
            const bool is_allowed =
                context.may(Operation::describe, ResourceType::topic, named.topic_name);
            const metadata::TopicPtr topic = context.image().topic(named.topic_name);
            group.topics.push_back(
                {named.topic_name, topic && is_allowed ? topic->id : Uuid(), {}});
            for (const int32_t index : named.partitions) {
                PartitionStartOffset partition{index, -1};
                if (!is_allowed)
                    set_error(partition, controller::not_authorized(ResourceType::topic));
                group.topics.back().partitions.push_back(std::move(partition));
            }
        }
        co_return group;
    }
    auto decide = [id = request.group_id](coordinator::Groups& groups, coordinator::Ticket ticket,
                                          coordinator::Turn step) {
        groups.share_partitions(ticket, id, step);
    };
    const auto initialized =
        co_await ask_group<coordinator::Assignment>(context, request.group_id, decide);
    if (!initialized) co_return error_response<GroupStartOffsets>(initialized.error());
    for (const auto& [id, indexes] : *initialized) {
        const metadata::TopicPtr topic = context.image().topic(id);
        if (!topic || !is_visible(context, topic->name)) continue;
        group.topics.push_back({topic->name, id, {}});
        for (const int32_t index : indexes) group.topics.back().partitions.push_back({index, -1});
    }
    co_return group;
}

void fill_offset(const broker::ShareStateResult& state,
                 const Ends& ends,
                 PartitionStartOffset& partition) {
    if (state.error != ErrorCode::none) {
        set_error(partition, {state.error, state.message});
        return;
    }
    partition.start_offset = state.start_offset.value();
    partition.leader_epoch = state.leader_epoch.value();
    const auto end = ends.find(state.partition);
    if (end == ends.end() || partition.start_offset < 0 || state.delivery_complete_count < 0)
        return;
    partition.lag = end->second.lag(state.start_offset, state.delivery_complete_count);
}

Task<GroupStartOffsets> describe_start_offsets(GroupContext context, RequestedGroup request) {
    GroupStartOffsets group = co_await select_partitions(context, request);
    std::map<broker::PartitionKey, std::vector<PartitionStartOffset*>> places;
    for (auto& named : group.topics) {
        const metadata::TopicPtr topic = context.image().topic(named.topic_id);
        for (PartitionStartOffset& partition : named.partitions) {
            const PartitionIndex index{partition.partition_index};
            if (topic && topic->partition(index) != nullptr)
                places[{topic->id, index}].push_back(&partition);
        }
    }
    if (places.empty() || request.group_id.empty()) co_return group;
    // Reading the state would create its topic.
    if (!context.image().topic(broker::kShareStateTopic)) co_return group;
    EndOffsets::Keys keys;
    for (const auto& [key, partitions] : places) keys.push_back(key);
    broker::ShareStateDriver& driver = context.feature().share_state();
    const auto states = co_await driver.read_progress(request.group_id, keys);
    const Ends ends = co_await driver.end_offsets().of(std::move(keys));
    for (const broker::ShareStateResult& state : states) {
        for (PartitionStartOffset* partition : places.at(state.partition))
            fill_offset(state, ends, *partition);
    }
    co_return group;
}

Task<std::vector<broker::ShareDelivery>> shard_deliveries(broker::GroupCoordinators& groups) {
    std::vector<broker::ShareDelivery> deliveries;
    groups.share_reporter().report(deliveries);
    co_return deliveries;
}

GroupStartOffsets describe_delivery(const Context& context,
                                    const std::vector<broker::ShareDelivery>& deliveries) {
    GroupStartOffsets group;
    for (const broker::ShareDelivery& one : deliveries) {
        if (!is_visible(context, one.topic)) continue;
        if (group.topics.empty() || group.topics.back().topic_name != one.topic)
            group.topics.emplace_back().topic_name = one.topic;
        group.topics.back().partitions.push_back({.partition_index = one.partition.value(),
                                                  .start_offset = one.start_offset.value(),
                                                  .lag = one.lag,
                                                  .ottla_in_flight = one.in_flight,
                                                  .ottla_redeliveries = one.redeliveries,
                                                  .ottla_waiting_retry = one.waiting_retry,
                                                  .ottla_waiting_delay = one.waiting_delay,
                                                  .ottla_waiting_key = one.waiting_key});
    }
    return group;
}

Task<DescribeShareGroupOffsetsResponse> handle_describe_share_offsets(
    GroupContext context, protocol::DescribeShareGroupOffsetsRequest request) {
    Deliveries deliveries;
    for (uint32_t index = 0; request.ottla_delivery && index < context.router().count(); ++index) {
        const ShardIndex shard{index};
        const auto some = co_await context.on(shard, &shard_deliveries);
        for (const broker::ShareDelivery& one : some) deliveries[one.group].push_back(one);
    }
    DescribeShareGroupOffsetsResponse response;
    Repeats<std::string> repeats;
    for (const RequestedGroup& requested : request.groups) {
        const std::string& id = requested.group_id;
        if (repeats.is_too_often(id)) continue;
        GroupStartOffsets& group = response.groups.emplace_back();
        if (const Status enabled = check_finalized(context, "share.version"); !enabled) {
            set_error(group, enabled.error());
        } else if (!context.may(Operation::describe, ResourceType::group, id)) {
            set_error(group, controller::not_authorized(ResourceType::group));
        } else if (request.ottla_delivery) {
            group = describe_delivery(context, deliveries[id]);
        } else {
            group = co_await describe_start_offsets(context, requested);
        }
        group.group_id = id;
    }
    co_return response;
}

Task<AlterShareGroupOffsetsResponse> handle_alter_share_offsets(
    GroupContext context, protocol::AlterShareGroupOffsetsRequest request) {
    AlterShareGroupOffsetsResponse response;
    ShareStateChange change{.kind = ShareStateChange::Kind::alter_offsets,
                            .group = request.group_id};
    for (const auto& named : request.topics) {
        const Result<metadata::TopicPtr> topic = readable_topic(context, named.topic_name);
        response.responses.push_back({named.topic_name, topic ? (*topic)->id : Uuid(), {}});
        for (const auto& wanted : named.partitions) {
            auto& partition = response.responses.back().partitions.emplace_back();
            partition.partition_index = wanted.partition_index;
            if (!topic) {
                set_error(partition, topic.error());
            } else if ((*topic)->partition(PartitionIndex{wanted.partition_index}) == nullptr) {
                set_error(partition, no_such_partition(named.topic_name, wanted.partition_index));
            } else if (wanted.start_offset < -1) {
                set_error(partition, {ErrorCode::invalid_request, "The start offset is negative."});
            } else {
                change.offsets[(*topic)->id][wanted.partition_index] = wanted.start_offset;
            }
        }
    }
    const Result<ShareStatePlan> done = co_await change_share_state(context, std::move(change));
    if (!done) co_return error_response<AlterShareGroupOffsetsResponse>(done.error());
    for (auto& topic : response.responses) {
        if (!done->failures.contains(topic.topic_id)) continue;
        for (auto& partition : topic.partitions) {
            if (partition.error_code == 0) set_error(partition, done->failures.at(topic.topic_id));
        }
    }
    co_return response;
}

Task<DeleteShareGroupOffsetsResponse> handle_delete_share_offsets(
    GroupContext context, protocol::DeleteShareGroupOffsetsRequest request) {
    DeleteShareGroupOffsetsResponse response;
    ShareStateChange change{.kind = ShareStateChange::Kind::delete_offsets,
                            .group = request.group_id};
    for (const auto& named : request.topics) {
        auto& result = response.responses.emplace_back();
        result.topic_name = named.topic_name;
        if (const auto topic = readable_topic(context, named.topic_name)) {
            result.topic_id = (*topic)->id;
            change.topics.insert(result.topic_id);
        } else {
            set_error(result, topic.error());
        }
    }
    const Result<ShareStatePlan> done = co_await change_share_state(context, std::move(change));
    if (!done) co_return error_response<DeleteShareGroupOffsetsResponse>(done.error());
    for (auto& topic : response.responses) {
        if (done->failures.contains(topic.topic_id)) {
            set_error(topic, done->failures.at(topic.topic_id));
        } else if (topic.error_code == 0 && !done->to_delete.contains(topic.topic_id)) {
            topic.topic_id = Uuid();
            set_error(topic, {ErrorCode::unknown_topic_or_partition,
                              fmt::format("Share group {} has no offsets for topic {}.",
                                          request.group_id, topic.topic_name)});
        }
    }
    co_return response;
}

}  // namespace

Task<Result<ShareStatePlan>> change_share_state(GroupContext context, ShareStateChange change) {
    // A group can still be deleted after share groups were disabled.
    if (change.kind != ShareStateChange::Kind::delete_all)
        CO_TRY_STATUS(check_finalized(context, "share.version"));
    if (change.group.empty()) co_return fail(ErrorCode::invalid_group_id, "The group id is empty.");
    CO_TRY(const CoordinatorPlace place, coordinator_of(context, change.group));
    auto work = [key = place.key, change](broker::GroupCoordinators& there) {
        return there.share_state().apply(key, change);
    };
    co_return co_await context.on(place.owner, std::move(work));
}

Task<> initialize_share_state(GroupContext context, std::string group) {
    const ShareStateChange change{.group = std::move(group)};
    (void)co_await change_share_state(context, change);
}

Task<Status> delete_share_state(GroupContext context, std::string group) {
    const ShareStateChange change{.kind = ShareStateChange::Kind::delete_all,
                                  .group = std::move(group)};
    CO_TRY(const ShareStatePlan done, co_await change_share_state(context, change));
    if (!done.failures.empty()) co_return std::unexpected(done.failures.begin()->second);
    co_return Status();
}

std::span<const ApiHandler> share_offset_apis() {
    static constexpr ApiHandler kRows[] = {
        row<handle_describe_share_offsets>(
            0, 1, Flow::pipelined, kHandlerChecks<Operation::describe, ResourceType::group>),
        row<handle_alter_share_offsets>(0, 0, Flow::pipelined,
                                        kTableChecks<Operation::read, ResourceType::group>),
        row<handle_delete_share_offsets>(0, 0, Flow::pipelined,
                                         kTableChecks<Operation::remove, ResourceType::group>),
    };
    return kRows;
}

}  // namespace ottla::server
