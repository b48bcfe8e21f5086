// SPDX-License-Identifier: Apache-2.0
#include "client/group_member.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "client/classic_protocol.h"
#include "client/groups.h"
#include "protocol/heartbeat.h"
#include "protocol/leave_group.h"
#include "protocol/sync_group.h"

namespace ottla::client {

namespace {

constexpr Duration kBetweenHeartbeats = std::chrono::seconds(3);
/// How long the others may take to finish their work; Java's default too.
constexpr Duration kRebalance = std::chrono::minutes(5);
constexpr Duration kAnswerLimit = std::chrono::seconds(30);
constexpr Duration kLeaveLimit = std::chrono::seconds(2);
constexpr Duration kBetweenLooks = std::chrono::seconds(30);

int32_t in_ms(Duration span) {
    return static_cast<int32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(span).count());
}

std::unexpected<Error> group_error(const std::string& group, ErrorCode code) {
    return fail(code, fmt::format("group {}: {}", group, name_of(code)));
}

}  // namespace

Task<Result<bool>> GroupMember::keep_up() {
    if (is_member_) {
        if (client_.runtime().now() < next_heartbeat_) co_return false;
        CO_TRY(const bool is_in, co_await heartbeat());
        if (is_in) co_return false;
    }
    is_joining_ = true;
    const Status joined = co_await join();
    is_joining_ = false;
    if (!joined) co_return std::unexpected(joined.error());
    co_return true;
}

void GroupMember::drop_out(AfterError next) {
    is_member_ = false;
    if (next == AfterError::join_anew) id_.clear();
}

Task<Result<bool>> GroupMember::heartbeat() {
    const Instant deadline = client_.runtime().now() + kAnswerLimit;
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group_, deadline));
    protocol::HeartbeatRequest request;
    request.group_instance_id = options_.instance_id;
    request.group_id = group_;
    request.generation_id = generation_;
    request.member_id = id_;
    CO_TRY(const auto answer, co_await coordinator.connection->call(std::move(request), deadline));
    const auto code = static_cast<ErrorCode>(answer.error_code);
    const AfterError next = after_error(code);
    if (next == AfterError::go_on) {
        next_heartbeat_ =
            client_.runtime().now() + std::min(kBetweenHeartbeats, options_.session_timeout / 3);
        const bool is_old = co_await is_assignment_old();
        co_return !is_old;
    }
    if (next != AfterError::rejoin && next != AfterError::join_anew) {
        co_return group_error(group_, code);
    }
    drop_out(next);
    co_return false;
}

Task<Status> GroupMember::join() {
    for (Backoff backoff(client_.runtime(), kDefaultBackoff);;) {
        CO_TRY(auto joined, co_await ask_to_join());
        auto code = static_cast<ErrorCode>(joined.error_code);
        if (code == ErrorCode::member_id_required && id_.empty()) {
            id_ = joined.member_id;
            continue;
        }
        if (code == ErrorCode::none) {
            id_ = joined.member_id;
            generation_ = joined.generation_id;
            CO_TRY(code, co_await synchronise(std::move(joined)));
        }
        const AfterError next = after_error(code);
        if (next == AfterError::go_on) break;
        if (next != AfterError::rejoin && next != AfterError::join_anew) {
            co_return group_error(group_, code);
        }
        drop_out(next);
        (void)co_await backoff.sleep();
    }
    is_member_ = true;
    next_heartbeat_ =
        client_.runtime().now() + std::min(kBetweenHeartbeats, options_.session_timeout / 3);
    co_return Status{};
}

Task<Result<protocol::JoinGroupResponse>> GroupMember::ask_to_join() {
    const Instant now = client_.runtime().now();
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group_, now + kAnswerLimit));
    protocol::JoinGroupRequest request;
    request.group_instance_id = options_.instance_id;
    request.group_id = group_;
    request.session_timeout_ms = in_ms(options_.session_timeout);
    request.rebalance_timeout_ms = in_ms(kRebalance);
    request.member_id = id_;
    request.protocol_type = kConsumerProtocol;
    request.protocols.push_back({std::string(kRangeAssignor), write_subscription(topics_)});
    co_return co_await coordinator.connection->call(std::move(request),
                                                    now + kRebalance + kAnswerLimit);
}

Task<Result<ErrorCode>> GroupMember::synchronise(protocol::JoinGroupResponse joined) {
    protocol::SyncGroupRequest request;
    request.group_instance_id = options_.instance_id;
    request.group_id = group_;
    request.generation_id = generation_;
    request.member_id = id_;
    request.protocol_type = kConsumerProtocol;
    request.protocol_name = joined.protocol_name;
    counts_.clear();
    if (joined.leader == id_ && !joined.skip_assignment) {
        const auto assigned = co_await assign(std::move(joined));
        for (const auto& [member, partitions] : assigned) {
            request.assignments.push_back({member, write_assignment(partitions)});
        }
    }
    const Instant now = client_.runtime().now();
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group_, now + kAnswerLimit));
    CO_TRY(const auto answer, co_await coordinator.connection->call(
                                  std::move(request), now + kRebalance + kAnswerLimit));
    const auto code = static_cast<ErrorCode>(answer.error_code);
    if (code != ErrorCode::none) co_return code;
    partitions_.clear();
    for (const TopicPartition& one : read_assignment(answer.assignment)) {
        if (std::ranges::find(topics_, one.topic) != topics_.end()) partitions_.push_back(one);
    }
    co_return code;
}

Task<bool> GroupMember::is_assignment_old() {
    const Instant now = client_.runtime().now();
    if (counts_.empty() || now < next_look_) co_return false;
    next_look_ = now + kBetweenLooks;
    const auto counts = co_await count_partitions(counts_);
    co_return counts != counts_;
}

/// Asked anew; topics that are not there have none.
Task<std::map<std::string, int32_t>> GroupMember::count_partitions(
    std::map<std::string, int32_t> topics) {
    for (auto& [topic, count] : topics) {
        client_.forget(topic);
        const auto found =
            co_await client_.topic(topic, false, client_.runtime().now() + kAnswerLimit);
        if (found) count = static_cast<int32_t>(found->leaders.size());
        if (!found && found.error().code == ErrorCode::unknown_topic_or_partition) count = 0;
    }
    co_return topics;
}

/// The leader's work, for members of any client and topics of any of them.
Task<std::map<std::string, std::vector<TopicPartition>>> GroupMember::assign(
    protocol::JoinGroupResponse joined) {
    Subscriptions members;
    for (const auto& member : joined.members) {
        auto& topics = members[member.member_id];
        topics = read_subscription(member.metadata);
        for (const std::string& topic : topics) counts_[topic] = 0;
    }
    counts_ = co_await count_partitions(counts_);
    next_look_ = client_.runtime().now() + kBetweenLooks;
    co_return assign_ranges(members, counts_);
}

Task<Result<GroupOffsets>> GroupMember::committed() {
    Groups groups(client_);
    CO_TRY(const GroupOffsets all,
           co_await groups.committed(group_, client_.runtime().now() + kAnswerLimit));
    GroupOffsets own;
    for (const TopicPartition& partition : partitions_) {
        const auto found = all.find(partition);
        if (found != all.end()) own.insert(*found);
    }
    co_return own;
}

Task<Result<bool>> GroupMember::commit(GroupOffsets offsets) {
    if (!is_member_) co_return false;
    Groups groups(client_);
    const Status done =
        co_await groups.commit(group_, std::move(offsets), client_.runtime().now() + kAnswerLimit,
                               CommitAs{.member_id = id_, .generation = generation_});
    if (done) co_return true;
    const AfterError next = after_error(done.error().code);
    if (next != AfterError::rejoin && next != AfterError::join_anew) {
        co_return std::unexpected(done.error());
    }
    drop_out(next);
    co_return false;
}

Task<> GroupMember::leave() {
    if (id_.empty() || options_.instance_id) co_return;
    const Instant deadline = client_.runtime().now() + kLeaveLimit;
    const auto coordinator = co_await client_.coordinator(Coordinated::group, group_, deadline);
    if (!coordinator) co_return;  // The session ends by itself.
    protocol::LeaveGroupRequest request;
    request.group_id = group_;
    request.member_id = id_;
    request.members.push_back({.member_id = id_, .reason = "the consumer is being closed"});
    (void)co_await coordinator->connection->call(std::move(request), deadline);
    drop_out(AfterError::join_anew);
}

}  // namespace ottla::client
