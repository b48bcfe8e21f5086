// SPDX-License-Identifier: Apache-2.0
// FindCoordinator: whoever leads the partition that a group or a transactional id falls into. The first
// request creates its topic and waits briefly for it, because librdkafka retries only after a second.
// Version 0 must stay advertised: librdkafka (up to 2.15 at least) infers lz4 support from it, and
// otherwise sends "lz4" batches uncompressed with only a debug line.
#include <fmt/format.h>

#include <algorithm>

#include "base/coordinator_topics.h"
#include "base/numbers.h"
#include "base/uuid.h"
#include "controller/refusal.h"
#include "coordinator/java_string.h"
#include "features/administration/apis.h"
#include "server/common.h"
#include "shard/topic_creator.h"

namespace ottla::server {

namespace {

using protocol::FindCoordinatorRequest;
using protocol::FindCoordinatorResponse;
using Coordinator = FindCoordinatorResponse::Coordinator;

constexpr int8_t kTransactionKey = 1;
constexpr int8_t kShareKey = 2;
constexpr int16_t kFirstWithMany = 4;
constexpr int16_t kFirstWithShareKeys = 6;

Coordinator refuse(const std::string& key, ErrorCode code, std::string why) {
    return {.key = key,
            .node_id = kNoBroker.value(),
            .host = "",
            .port = -1,
            .error_code = to_wire(code),
            .error_message = std::move(why)};
}

/// Whoever leads the partition of `topic` that `key` falls into.
Coordinator find_leader(const Context& context, std::string_view topic, const std::string& key) {
    const std::string name(topic);
    const metadata::TopicPtr found = context.image().topic(name);
    if (!found) {
        return refuse(key, ErrorCode::coordinator_not_available,
                      fmt::format("topic {} is being created", name));
    }
    const auto count = static_cast<int32_t>(found->partitions.size());
    const PartitionIndex index = coordinator::partition_of(key, count);
    const metadata::Partition* partition = found->partition(index);
    const metadata::Broker* leader =
        partition == nullptr ? nullptr : context.image().broker(partition->leader);
    const bool is_alive = leader != nullptr && context.image().is_alive(leader->id);
    const auto endpoint = is_alive ? endpoint_for(context, *leader) : std::nullopt;
    if (!endpoint) {
        return refuse(key, ErrorCode::coordinator_not_available,
                      fmt::format("{}-{} has no leader with an endpoint on this listener", name,
                                  index.value()));
    }
    return {.key = key,
            .node_id = leader->id.value(),
            .host = endpoint->host,
            .port = endpoint->port,
            .error_code = 0,
            .error_message = ""};
}

/// "group:topicId:partition", where the group may have colons too.
bool is_share_key(std::string_view key) {
    const size_t last = key.rfind(':');
    const size_t first = key.substr(0, last).rfind(':');
    return first != std::string_view::npos && first > 0 &&
           parse_uuid(key.substr(first + 1, last - first - 1)) &&
           whole_number<int32_t>(key.substr(last + 1));
}

Status check_key(const Context& context, int8_t type, const std::string& key) {
    using enum security::ResourceType;
    if (type != kShareKey) {
        const security::ResourceType kind = type == kTransactionKey ? transactional_id : group;
        if (context.may(security::Operation::describe, kind, key)) return {};
        return std::unexpected(controller::not_authorized(kind));
    }
    if (context.version() < kFirstWithShareKeys) {
        return fail(ErrorCode::invalid_request, "share coordinators require FindCoordinator v6");
    }
    if (!context.may_cluster(security::Operation::cluster_action)) {
        return std::unexpected(controller::not_authorized(cluster));
    }
    if (is_share_key(key)) return {};
    return fail(ErrorCode::invalid_request, "the key must be group:topicId:partition");
}

Task<> create_if_missing(Context context, std::string topic) {
    if (context.image().topic(topic)) co_return;
    broker::TopicCreator& creator = context.services().topic_creator;
    creator.create(topic, "for a FindCoordinator request from " + client_of(context));
    (void)co_await creator.wait_for(std::vector(1, std::move(topic)));
}

Task<std::vector<Coordinator>> find_all(Context context,
                                        int8_t type,
                                        std::vector<std::string> keys) {
    const auto* const topic =
        std::ranges::find(kCoordinatorTopics, type, &CoordinatorTopic::key_type);
    std::vector<Coordinator> found;
    bool has_waited = false;
    for (const std::string& key : keys) {
        if (const Status valid = check_key(context, type, key); !valid) {
            found.push_back(refuse(key, valid.error().code, valid.error().detail));
        } else if (topic == std::end(kCoordinatorTopics)) {
            found.push_back(refuse(key, ErrorCode::invalid_request,
                                   fmt::format("unsupported coordinator key type {}", type)));
        } else {
            if (!std::exchange(has_waited, true))
                co_await create_if_missing(context, std::string(topic->name));
            found.push_back(find_leader(context, topic->name, key));
        }
    }
    co_return found;
}

}  // namespace

Task<FindCoordinatorResponse> handle_find_coordinator(Context context,
                                                      FindCoordinatorRequest request) {
    FindCoordinatorResponse response;
    if (context.version() >= kFirstWithMany) {
        response.coordinators =
            co_await find_all(context, request.key_type, std::move(request.coordinator_keys));
        co_return response;
    }
    const std::vector<Coordinator> found =
        co_await find_all(context, request.key_type, std::vector(1, request.key));
    const Coordinator& answer = found.front();
    response.error_code = answer.error_code;
    response.error_message = answer.error_message;
    response.node_id = answer.node_id;
    response.host = answer.host;
    response.port = answer.port;
    co_return response;
}

}  // namespace ottla::server
