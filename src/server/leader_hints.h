// SPDX-License-Identifier: Apache-2.0
// KIP-951: an answer that somebody else leads the partition says who, and where that broker is, so that the client
// need not ask for metadata first. Produce and Fetch have the same fields for it.
#pragma once

#include "server/common.h"

namespace ottla::server {

/// `topic`: null when this broker does not know it; then there is nothing to say.
template <class PartitionAnswer, class Response>
void add_leader_hint(const Context& context,
                     const metadata::TopicPtr& topic,
                     PartitionIndex index,
                     PartitionAnswer& answer,
                     Response& response) {
    const metadata::Partition* partition = topic ? topic->partition(index) : nullptr;
    if (partition == nullptr) return;
    // It had better ask for all of them before this broker is gone (ADR 97).
    const metadata::Broker* self = context.image().broker(context.node().id);
    if (context.session.is_librdkafka && self != nullptr && self->in_controlled_shutdown) return;
    const int32_t id = partition->leader.value();
    answer.current_leader = {id, partition->leader_epoch.value()};
    const metadata::Broker* leader = context.image().broker(partition->leader);
    const auto endpoint = leader == nullptr ? std::nullopt : endpoint_for(context, *leader);
    const bool is_named = std::ranges::any_of(
        response.node_endpoints, [id](const auto& node) { return node.node_id == id; });
    if (!endpoint || is_named) return;
    response.node_endpoints.push_back({id, endpoint->host, endpoint->port, leader->rack});
}

}  // namespace ottla::server
