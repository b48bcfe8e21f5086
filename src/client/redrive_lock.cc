// SPDX-License-Identifier: Apache-2.0
#include "client/redrive_lock.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/classic_protocol.h"
#include "client/moving_leaders.h"
#include "protocol/describe_groups.h"
#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/sync_group.h"

namespace ottla::client {

template <class Request>
auto RedriveLock::call(Request request)
    -> decltype(std::declval<Connection&>().call(request, Instant())) {
    const Instant until = deadline();
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group_, until));
    co_return co_await coordinator.connection->call(std::move(request), until);
}

Task<Status> RedriveLock::join(std::string topic, std::chrono::milliseconds session_timeout) {
    protocol::JoinGroupRequest request;
    request.group_id = group_;
    request.group_instance_id = run_;
    request.session_timeout_ms = static_cast<int32_t>(session_timeout.count());
    request.rebalance_timeout_ms = request.session_timeout_ms;
    request.protocol_type = kConsumerProtocol;
    request.protocols.push_back({run_, write_subscription({std::move(topic)})});
    CO_TRY(const auto joined, co_await call(std::move(request)));
    if (joined.error_code == wire_code(ErrorCode::inconsistent_group_protocol)) {
        co_return fail(ErrorCode::inconsistent_group_protocol,
                       fmt::format("another redrive is running, as the member of group {}. If it "
                                   "has died, try again in {} s",
                                   group_, session_timeout / std::chrono::seconds(1)));
    }
    CO_TRY_STATUS(check_group(group_, joined.error_code));
    if (!was_acquired()) heartbeats_.spawn(keep_alive());
    member_ = {joined.member_id, joined.generation_id};
    protocol::SyncGroupRequest sync;
    sync.group_id = group_;
    sync.group_instance_id = run_;
    sync.member_id = member_.member_id;
    sync.generation_id = member_.generation;
    sync.protocol_type = kConsumerProtocol;
    sync.protocol_name = run_;
    sync.assignments.push_back({member_.member_id, write_assignment({})});
    CO_TRY(const auto synced, co_await call(std::move(sync)));
    co_return check_group(group_, synced.error_code);
}

Task<Status> RedriveLock::acquire(std::string topic) {
    std::chrono::milliseconds session_timeout = kSessionTimeout;
    auto attempt = [&] { return join(topic, session_timeout); };
    Status joined = co_await retry_while_moving(client_, deadline(), attempt);
    if (joined || joined.error().code != ErrorCode::invalid_session_timeout) co_return joined;
    // Every cluster admits the default of Java's consumer.
    session_timeout = std::chrono::seconds(45);
    co_return co_await retry_while_moving(client_, deadline(), attempt);
}

Task<Status> RedriveLock::heartbeat() {
    protocol::HeartbeatRequest request;
    request.group_id = group_;
    request.group_instance_id = run_;
    request.member_id = member_.member_id;
    request.generation_id = member_.generation;
    CO_TRY(const auto response, co_await call(std::move(request)));
    co_return check_group(group_, response.error_code);
}

Task<> RedriveLock::keep_alive() {
    while (true) {
        const Status slept = co_await heartbeats_.sleep_for(kSessionTimeout / 5);
        if (!slept) co_return;
        (void)co_await heartbeat();  // The next commit finds out that the lock is lost.
    }
}

Task<Result<bool>> RedriveLock::is_taken() {
    protocol::DescribeGroupsRequest request;
    request.groups = {group_};
    CO_TRY(const auto response, co_await call(std::move(request)));
    co_return std::ranges::any_of(response.groups,
                                  [](const auto& one) { return !one.members.empty(); });
}

Task<> RedriveLock::close(bool releases) {
    co_await heartbeats_.close();
    if (!releases || !was_acquired()) co_return;
    protocol::LeaveGroupRequest request;
    request.group_id = group_;
    request.members.push_back({member_.member_id, run_, "the redrive has ended"});
    (void)co_await call(std::move(request));  // Otherwise its session expires.
}

}  // namespace ottla::client
