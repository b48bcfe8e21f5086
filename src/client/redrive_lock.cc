// SPDX-License-Identifier: Apache-2.0
#include "client/redrive_lock.h"

#include <fmt/format.h>

#include <array>

#include "base/numbers.h"
#include "client/classic_protocol.h"
#include "client/moving_leaders.h"
#include "protocol/describe_groups.h"
#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/sync_group.h"

namespace ottla::client {

namespace {

using namespace std::chrono_literals;

/// The lock takes the first that group.min.session.timeout.ms and group.max.session.timeout.ms admit.
constexpr std::array<std::chrono::seconds, 7> kLockSessions{15s, 45s, 30s, 6s, 60s, 300s, 1800s};
constexpr Duration kLockHeartbeatInterval = 2s;
/// Ottla's coordinator limits the initial rebalance delay to it, so the lock comes within one call of the console.
constexpr std::chrono::milliseconds kLockRebalanceTimeout = 5s;

}  // namespace

template <class Request>
auto RedriveLock::call(Request request)
    -> decltype(std::declval<Connection&>().call(request, Instant())) {
    const Instant until = deadline();
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group_, until));
    co_return co_await coordinator.connection->call(std::move(request), until);
}

Task<Status> RedriveLock::join(std::string topic, std::chrono::seconds session_timeout) {
    instance_ = fmt::format("{}-{}", run_, session_timeout.count());
    protocol::JoinGroupRequest request;
    request.group_id = group_;
    request.group_instance_id = instance_;
    request.session_timeout_ms = static_cast<int32_t>(session_timeout / 1ms);
    request.rebalance_timeout_ms = static_cast<int32_t>(kLockRebalanceTimeout.count());
    request.protocol_type = kConsumerProtocol;
    request.protocols.push_back({run_, write_subscription({std::move(topic)})});
    CO_TRY(const auto joined, co_await call(std::move(request)));
    if (joined.error_code == wire_code(ErrorCode::inconsistent_group_protocol)) {
        co_return fail(ErrorCode::inconsistent_group_protocol,
                       fmt::format("another redrive is running, as the member of group {}. If it "
                                   "has died, try again in {} s",
                                   group_, session_timeout.count()));
    }
    CO_TRY_STATUS(check_group(group_, joined.error_code));
    if (!was_acquired()) heartbeats_.spawn(keep_alive());
    member_ = {joined.member_id, joined.generation_id};
    protocol::SyncGroupRequest sync;
    sync.group_id = group_;
    sync.group_instance_id = instance_;
    sync.member_id = member_.member_id;
    sync.generation_id = member_.generation;
    sync.protocol_type = kConsumerProtocol;
    sync.protocol_name = run_;
    sync.assignments.push_back({member_.member_id, write_assignment({})});
    CO_TRY(const auto synced, co_await call(std::move(sync)));
    co_return check_group(group_, synced.error_code);
}

Task<Status> RedriveLock::acquire(std::string topic) {
    Status joined;
    for (const std::chrono::seconds session_timeout : kLockSessions) {
        auto attempt = [&] { return join(topic, session_timeout); };
        joined = co_await retry_while_moving(client_, deadline(), attempt);
        if (joined || joined.error().code != ErrorCode::invalid_session_timeout) break;
    }
    co_return joined;
}

Task<Status> RedriveLock::heartbeat() {
    protocol::HeartbeatRequest request;
    request.group_id = group_;
    request.group_instance_id = instance_;
    request.member_id = member_.member_id;
    request.generation_id = member_.generation;
    CO_TRY(const auto response, co_await call(std::move(request)));
    co_return check_group(group_, response.error_code);
}

Task<> RedriveLock::keep_alive() {
    while (true) {
        const Status slept = co_await heartbeats_.sleep_for(kLockHeartbeatInterval);
        if (!slept) co_return;
        (void)co_await heartbeat();  // The next commit finds out that the lock is lost.
    }
}

Task<Result<std::optional<std::chrono::seconds>>> RedriveLock::session_of_holder() {
    protocol::DescribeGroupsRequest request;
    request.groups = {group_};
    CO_TRY(const auto response, co_await call(std::move(request)));
    if (response.groups.empty() || response.groups[0].members.empty()) co_return std::nullopt;
    const std::string instance = response.groups[0].members[0].group_instance_id.value_or("");
    const auto seconds = whole_number<int32_t>(instance.substr(instance.rfind('-') + 1));
    co_return seconds > 0 ? std::chrono::seconds(*seconds) : kLockSessions.front();
}

Task<> RedriveLock::close(bool releases) {
    co_await heartbeats_.close();
    if (!releases || !was_acquired()) co_return;
    protocol::LeaveGroupRequest request;
    request.group_id = group_;
    request.members.push_back({member_.member_id, instance_, "the redrive has ended"});
    (void)co_await call(std::move(request));  // Otherwise its session expires.
}

}  // namespace ottla::client
