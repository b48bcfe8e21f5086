// SPDX-License-Identifier: Apache-2.0
#include "client/coordinator_leaders.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/offset_for_leader_epoch.h"

namespace ottla::client {

namespace {

/// A request for this topic alone would be audited as a denial if the user may not describe it.
Task<Result<bool>> is_topic_visible(Client& client, std::string name, Instant deadline) {
    CO_TRY(Connection * connection, co_await client.any(deadline));
    protocol::MetadataRequest request;
    request.topics = std::nullopt;
    CO_TRY(const auto metadata, co_await connection->call(std::move(request), deadline));
    co_return std::ranges::any_of(metadata.topics,
                                  [&name](const auto& topic) { return topic.name == name; });
}

bool has_leader_changed(const protocol::OffsetForLeaderEpochResponse::EpochEndOffset& partition) {
    const auto code = static_cast<ErrorCode>(partition.error_code);
    return code == ErrorCode::not_leader_or_follower || code == ErrorCode::fenced_leader_epoch ||
           code == ErrorCode::unknown_leader_epoch;
}

Task<Status> check_knows_epochs(Connection& leader, Topic topic, Instant deadline) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics.emplace().push_back({.name = topic.name});
    CO_TRY(const auto metadata, co_await leader.call(std::move(request), deadline));
    const auto is_behind = [&topic](const auto& partition) {
        return partition.leader_epoch < topic.epochs[partition.partition_index];
    };
    for (const auto& known : metadata.topics) {
        if (known.error_code == 0 && std::ranges::none_of(known.partitions, is_behind)) continue;
        co_return fail(ErrorCode::coordinator_load_in_progress,
                       "the list would be incomplete: a broker has old metadata of " + topic.name);
    }
    co_return Status();
}

}  // namespace

CoordinatorLeaders::CoordinatorLeaders(Client& client, Coordinated what, Instant deadline)
    : client_(client), deadline_(deadline) {
    topic_.name = what == Coordinated::group ? "__consumer_offsets" : "__transaction_state";
}

Task<Result<std::vector<BrokerId>>> CoordinatorLeaders::find_leaders() {
    CO_TRY(auto brokers, co_await client_.brokers(deadline_));
    if (!is_visible_.has_value()) {
        CO_TRY(is_visible_, co_await is_topic_visible(client_, topic_.name, deadline_));
    }
    if (is_visible_ == false) co_return brokers;
    client_.forget(topic_.name);
    auto topic = co_await client_.topic(topic_.name, false, deadline_);
    if (!topic && topic.error().code == ErrorCode::unknown_topic_or_partition) {
        // The topic is new, and this broker is behind the one that showed it.
        co_return fail(ErrorCode::coordinator_load_in_progress, topic.error().detail);
    }
    CO_TRY(topic_, std::move(topic));
    std::erase_if(topic_.leaders, [](const auto& entry) { return entry.second == kNoBroker; });
    for (const auto& [index, leader] : topic_.leaders) {
        if (std::ranges::count(brokers, leader) == 0) brokers.push_back(leader);
    }
    co_return brokers;
}

// A broker changes a partition's role first, and its metadata and coordinators afterwards. So the
// metadata shows that a coordinator has started, and the role that it has not stopped.
Task<Status> CoordinatorLeaders::confirm_leaders() {
    using Request = protocol::OffsetForLeaderEpochRequest;
    std::map<BrokerId, Request> requests;
    for (const auto& [index, leader] : topic_.leaders) {
        auto& topics = requests[leader].topics;
        if (topics.empty()) topics.emplace_back().topic = topic_.name;
        const int32_t epoch = topic_.epochs[index];
        topics.front().partitions.push_back(
            {.partition = index, .current_leader_epoch = epoch, .leader_epoch = epoch});
    }
    for (auto& [leader, request] : requests) {
        CO_TRY(Connection * connection, co_await client_.broker(leader, deadline_));
        if (!connection->version_of(Request::kApiKey)) continue;
        CO_TRY_STATUS(co_await check_knows_epochs(*connection, topic_, deadline_));
        CO_TRY(const auto response, co_await connection->call(std::move(request), deadline_));
        for (const auto& topic : response.topics) {
            const auto moved = std::ranges::find_if(topic.partitions, has_leader_changed);
            if (moved == topic.partitions.end()) continue;
            co_return fail(ErrorCode::not_coordinator,
                           fmt::format("the list would be incomplete: broker {} does not confirm "
                                       "that it leads {}-{}",
                                       leader.value(), topic_.name, moved->partition));
        }
    }
    co_return Status();
}

}  // namespace ottla::client
