// SPDX-License-Identifier: Apache-2.0
#include "client/coordinator_leaders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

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

Task<Status> check_leads(Connection& leader,
                         BrokerId id,
                         protocol::OffsetForLeaderEpochRequest request,
                         Instant deadline) {
    CO_TRY(const auto response, co_await leader.call(std::move(request), deadline));
    for (const auto& topic : response.topics) {
        const auto moved = std::ranges::find_if(topic.partitions, has_leader_changed);
        if (moved == topic.partitions.end()) continue;
        co_return fail(ErrorCode::not_coordinator,
                       fmt::format("the list would be incomplete: broker {} does not confirm "
                                   "that it leads {}-{}",
                                   id.value(), topic.topic, moved->partition));
    }
    co_return Status();
}

}  // namespace

CoordinatorLeaders::CoordinatorLeaders(Client& client, Coordinated what, Instant deadline)
    : client_(client), what_(what), deadline_(deadline) {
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
// metadata shows that a coordinator has started, and the role that it has not stopped. Only Kafka and
// Ottla up to 0.4.0 need the metadata: they list nothing, and report no error, until it has started.
Task<Status> CoordinatorLeaders::between_confirmations(Connection& connection,
                                                       BrokerId id,
                                                       Task<Status> list) {
    protocol::OffsetForLeaderEpochRequest request;
    request.topics.emplace_back().topic = topic_.name;
    auto& led = request.topics.front().partitions;
    for (const auto& [index, leader] : topic_.leaders) {
        if (leader != id) continue;
        const int32_t epoch = topic_.epochs[index];
        led.push_back({.partition = index, .current_leader_epoch = epoch, .leader_epoch = epoch});
    }
    if (led.empty() || !connection.version_of(protocol::ApiKey::offset_for_leader_epoch))
        co_return co_await std::move(list);
    std::vector<Task<Status>> calls;
    calls.push_back(check_knows_epochs(connection, topic_, deadline_));
    calls.push_back(check_leads(connection, id, request, deadline_));
    calls.push_back(std::move(list));
    calls.push_back(check_leads(connection, id, request, deadline_));
    const std::vector<Status> results = co_await when_all(client_.runtime(), std::move(calls));
    for (const Status& result : results) CO_TRY_STATUS(result);
    co_return Status();
}

Status CoordinatorLeaders::check_none_failed(const std::set<int32_t>& failed) const {
    if (failed.empty()) return {};
    std::vector<std::string> names;
    names.reserve(failed.size());
    for (const int32_t index : failed) names.push_back(fmt::format("{}-{}", topic_.name, index));
    return fail(ErrorCode::coordinator_not_available,
                fmt::format("the list of {} is incomplete, because the coordinator of {} cannot "
                            "load; see `ottla cluster health`",
                            what_ == Coordinated::group ? "groups" : "transactions",
                            fmt::join(names, ", ")));
}

Status CoordinatorLeaders::list_status(BrokerId id, ErrorCode code) const {
    if (code == ErrorCode::none) return {};
    return fail(code, fmt::format("cannot list the {} on broker {}: {}",
                                  what_ == Coordinated::group ? "groups" : "transactions",
                                  id.value(), name_of(code)));
}

}  // namespace ottla::client
