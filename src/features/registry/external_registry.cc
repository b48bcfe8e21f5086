// SPDX-License-Identifier: Apache-2.0
#include "features/registry/external_registry.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "coordinator/java_string.h"
#include "protocol/describe_groups.h"
#include "shard/metadata_view.h"

namespace ottla::registry {

namespace {

constexpr std::string_view kElectionGroup = "schema-registry";
constexpr Duration kGroupInterval = std::chrono::seconds(1);
constexpr Duration kGroupTimeout = std::chrono::milliseconds(500);

}  // namespace

Task<bool> ExternalRegistry::is_running() {
    return on(ShardIndex{0}, [](ExternalRegistry& first) { return first.refresh(); });
}

Task<bool> ExternalRegistry::refresh() {
    (void)co_await lock_.take(1);
    if (known_until_ < runtime().now()) {
        const std::optional<bool> found = co_await has_members();
        is_running_ = found.value_or(is_running_);
        known_until_ = runtime().now() + kGroupInterval;
    }
    lock_.give_back(1);
    co_return is_running_;
}

Task<std::optional<bool>> ExternalRegistry::has_members() {
    const metadata::TopicPtr topic = services_.metadata.image().topic(broker::kGroupTopic);
    if (!topic || topic->partitions.empty()) co_return false;
    const broker::PartitionKey key{
        topic->id,
        coordinator::partition_of(kElectionGroup, static_cast<int32_t>(topic->partitions.size()))};
    const BrokerId leader = topic->partition(key.index)->leader;
    if (leader == services_.node.id)
        co_return co_await groups_.has_members(key, std::string(kElectionGroup));
    const Instant deadline = runtime().now() + kGroupTimeout;
    const Result<client::Connection*> connection = co_await links_.to(leader, deadline);
    if (!connection) co_return std::nullopt;
    protocol::DescribeGroupsRequest request;
    request.groups.emplace_back(kElectionGroup);
    const auto response = co_await (*connection)->call(std::move(request), deadline);
    if (!response || response->groups.size() != 1) co_return std::nullopt;
    const ErrorCode code{response->groups[0].error_code};
    if (code != ErrorCode::none && code != ErrorCode::group_id_not_found) co_return std::nullopt;
    co_return !response->groups[0].members.empty();
}

}  // namespace ottla::registry
