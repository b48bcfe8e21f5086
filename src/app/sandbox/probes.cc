// SPDX-License-Identifier: Apache-2.0
#include "app/sandbox/probes.h"

#include <fmt/format.h>

#include <set>

#include "app/cli/group_view.h"
#include "client/log_ranges.h"
#include "client/offsets.h"
#include "protocol/list_groups.h"
#include "protocol/list_offsets.h"
#include "protocol/list_transactions.h"

namespace ottla::app::sandbox {
namespace {

template <class Message>
Task<Result<typename Message::Response>> call_node(client::Client& client,
                                                   const NodeLayout& node,
                                                   Message request,
                                                   Instant deadline) {
    // A node that waits for its quorum leaves the handshake open, and the others may have failed.
    const Instant give_up = client.runtime().now() + std::chrono::seconds(2);
    const auto connection = co_await client.at(node.broker, std::min(deadline, give_up));
    Result<typename Message::Response> response;
    if (connection) response = co_await (*connection)->call(std::move(request), deadline);
    if (connection && response) co_return response;
    const Error& error = connection ? response.error() : connection.error();
    co_return fail(error.code, fmt::format("node {} does not respond ({})", node.id, error.detail));
}

Task<Status> probe_node(client::Client& client,
                        const NodeLayout& node,
                        const protocol::MetadataResponse& view,
                        Instant deadline) {
    protocol::ListOffsetsRequest ends;
    ends.replica_id = kNoBroker.value();
    for (const auto& topic : view.topics) {
        auto& led = ends.topics.emplace_back();
        led.name = topic.name.value_or("");
        for (const PartitionView& one : topic.partitions) {
            if (one.leader_id != node.id) continue;
            led.partitions.push_back(
                {.partition_index = one.partition_index, .timestamp = client::kLogEnd});
        }
    }
    CO_TRY(const auto offsets, co_await call_node(client, node, std::move(ends), deadline));
    for (const auto& topic : offsets.topics) {
        for (const auto& one : topic.partitions) {
            if (one.error_code == 0) continue;
            co_return fail(kNotYet,
                           fmt::format("node {} does not serve {}-{} ({})", node.id, topic.name,
                                       one.partition_index, name_of(ErrorCode{one.error_code})));
        }
    }
    CO_TRY(const auto groups,
           co_await call_node(client, node, protocol::ListGroupsRequest(), deadline));
    CO_TRY(const auto transactions,
           co_await call_node(client, node, protocol::ListTransactionsRequest(), deadline));
    if (groups.error_code == 0 && transactions.error_code == 0) co_return Status();
    co_return fail(kNotYet, fmt::format("a coordinator of node {} is loading", node.id));
}

/// Every partition of the topics that the group is assigned or has offsets in.
Task<Result<client::LogRanges>> request_group_ranges(client::Client& client,
                                                     const client::DescribedGroup& group,
                                                     const client::GroupOffsets& positions,
                                                     Instant deadline) {
    std::set<std::string> topics;
    for (const auto& [partition, position] : positions) topics.insert(partition.topic);
    for (const auto& member : group.members) {
        for (const TopicPartition& partition : member.assigned) topics.insert(partition.topic);
    }
    std::set<TopicPartition> partitions;
    for (const std::string& name : topics) {
        client.forget(name);
        CO_TRY(const client::Topic topic, co_await client.topic(name, false, deadline));
        for (const auto& [index, leader] : topic.leaders)
            partitions.insert({name, PartitionIndex{index}});
    }
    if (!partitions.empty())
        co_return co_await client::request_log_ranges(client, std::move(partitions), deadline);
    co_return fail(kNotYet, fmt::format("the group {} has no partitions or offsets", group.id));
}

Task<Result<int64_t>> request_lag(client::Client& client,
                                  const client::DescribedGroup& group,
                                  Instant deadline) {
    client::GroupOffsets positions;
    client::ShareOffsets shares;
    if (group.kind == client::GroupKind::share) {
        CO_TRY(shares, co_await client::share_offsets(client, group.id, deadline));
        for (const auto& [partition, share] : shares)
            positions[partition] = Offset{share.start_offset};
    } else {
        CO_TRY(positions, co_await client::Groups(client).committed(group.id, deadline));
    }
    CO_TRY(const auto ranges, co_await request_group_ranges(client, group, positions, deadline));
    int64_t total = 0;
    for (const auto& [partition, range] : ranges) {
        if (!range) {
            co_return fail(kNotYet, fmt::format("the lag is unknown, because {}-{} has no leader",
                                                partition.topic, partition.partition.value()));
        }
        const Offset position = positions.contains(partition)
                                    ? std::max(positions[partition], range->start)
                                    : range->start;
        const int64_t lag =
            shares[partition].lag >= 0 ? shares[partition].lag : range->lag(position);
        if (lag == 0) continue;
        CO_TRY(const auto first, co_await first_unread_of(client, partition, position));
        if (first.state != client::FirstUnread::State::none) total += lag;
    }
    co_return total;
}

}  // namespace

Task<Result<Views>> request_views(client::Client& client,
                                  std::span<const NodeLayout> nodes,
                                  Instant deadline) {
    Views views;
    for (const NodeLayout& node : nodes) {
        protocol::MetadataRequest all;
        all.topics.reset();
        CO_TRY(views[node.id], co_await call_node(client, node, std::move(all), deadline));
    }
    co_return views;
}

Task<Result<Views>> probe_cluster(client::Client& client,
                                  std::span<const NodeLayout> running,
                                  Instant deadline) {
    CO_TRY(Views views, co_await request_views(client, running, deadline));
    CO_TRY_STATUS(check_settled(views));
    for (const NodeLayout& node : running)
        CO_TRY_STATUS(co_await probe_node(client, node, views[node.id], deadline));
    co_return views;
}

Task<Status> probe_group(client::Client& client, const Request& request, Instant deadline) {
    const auto group = co_await client::describe_group(client, request.group, {}, deadline);
    if (!group && group.error().code == ErrorCode::group_id_not_found)
        co_return fail(kNotYet, fmt::format("the group {} does not exist", request.group));
    if (!group) co_return std::unexpected(group.error());
    CO_TRY_STATUS(check_members(*group, request));
    if (!request.no_lag) co_return Status();
    CO_TRY(const int64_t lag, co_await request_lag(client, *group, deadline));
    if (lag == 0) co_return Status();
    co_return fail(kNotYet, fmt::format("the group {} has a lag of {}", request.group, lag));
}

}  // namespace ottla::app::sandbox
