// SPDX-License-Identifier: Apache-2.0
#include "features/groups/share/share_state_driver.h"

#include "coordinator/errors.h"
#include "features/groups/group_coordinators.h"
#include "shard/metadata_view.h"

namespace ottla::broker {

namespace {

constexpr Duration kPositionsTimeout = std::chrono::seconds(1);
constexpr Duration kBusyGroupTimeout = std::chrono::seconds(15);

void add_failures(const ShareStateClient::Results& results, ShareStateDriver::Plan& plan) {
    for (const ShareStateResult& one : results) {
        if (one.error != ErrorCode::none)
            plan.failures.emplace(one.partition.topic_id, Error{one.error, one.message});
    }
}

}  // namespace

ShareStateDriver::ShareStateDriver(GroupCoordinators& groups,
                                   server::Frontend& frontend,
                                   ShareStateClient& client)
    : groups_(groups),
      metadata_(frontend.services().metadata),
      client_(client),
      end_offsets_(frontend, server::EndOffsets::From::leader),
      finished_(frontend.runtime()),
      refreshed_(frontend.runtime()),
      running_(frontend.runtime()) {}

Task<Result<ShareStateDriver::Plan>> ShareStateDriver::apply(PartitionKey key, Change change) {
    Runtime& runtime = groups_.runtime();
    if (change.kind == Change::Kind::initialize_subscribed) {
        if (busy_.insert(change.group).second) runtime.spawn(run_detached(key, std::move(change)));
        co_return Plan();
    }
    const Instant deadline = runtime.now() + kBusyGroupTimeout;
    while (!busy_.insert(change.group).second) {
        auto finished = finished_.wait();
        const Status in_time = co_await with_deadline(runtime, finished, deadline);
        if (!in_time)
            co_return fail(ErrorCode::coordinator_not_available,
                           "An earlier change of the group's share state is still in progress.");
    }
    co_return co_await run(key, std::move(change));
}

Task<> ShareStateDriver::run_detached(PartitionKey key, Change change) {
    (void)co_await run(key, std::move(change));
}

Task<Result<ShareStateDriver::Plan>> ShareStateDriver::run(PartitionKey key, Change change) {
    using coordinator::Ticket;
    const Gate::Pass inside = running_.enter();
    std::optional<Plan> executed;
    auto decide = [&](coordinator::Groups& groups, Ticket ticket, coordinator::Turn step) {
        if (executed) {
            groups.finish_share_change(ticket, change.group, *executed, step);
        } else {
            groups.begin_share_change(ticket, change, step);
        }
    };
    const Ticket begin{groups_.router().next_ticket()};
    auto result = co_await groups_.ask<Result<Plan>>(key, begin, decide);
    if (result && *result) {
        executed = co_await execute(change.group, **result);
        const Ticket finish{groups_.router().next_ticket()};
        result = co_await groups_.ask<Result<Plan>>(key, finish, decide);
    }
    busy_.erase(change.group);
    finished_.notify_all();
    if (result) co_return *std::move(result);
    co_return fail(coordinator::coordinator_error(result.error().code), result.error().detail);
}

Task<ShareStateDriver::Plan> ShareStateDriver::execute(std::string group, Plan plan) {
    std::vector<PartitionKey> deleted;
    for (const auto& [topic, count] : plan.to_delete) {
        for (int32_t index = 0; index < count; ++index)
            deleted.push_back({topic, PartitionIndex{index}});
    }
    if (!deleted.empty()) {
        const auto results = co_await client_.remove(group, std::move(deleted));
        add_failures(results, plan);
    }
    std::vector<ShareStateInit> initialized;
    for (const auto& [topic, offsets] : plan.to_initialize) {
        if (plan.failures.contains(topic)) continue;
        for (const auto& [index, offset] : offsets)
            initialized.push_back(
                {{topic, PartitionIndex{index}}, plan.state_epoch, Offset{offset}});
    }
    if (!initialized.empty()) {
        const auto results = co_await client_.initialize(group, std::move(initialized));
        add_failures(results, plan);
    }
    co_return plan;
}

Task<std::vector<GroupPosition>> ShareStateDriver::positions(PartitionsByGroup partitions) {
    Runtime& runtime = groups_.runtime();
    if (!partitions.empty() && !std::exchange(is_refreshing_, true))
        runtime.spawn(refresh_positions(partitions));
    if (is_refreshing_) {
        auto refreshed = refreshed_.wait();
        (void)co_await with_deadline(runtime, refreshed, runtime.now() + kPositionsTimeout);
    }
    std::erase_if(positions_,
                  [&](const GroupPosition& one) { return !partitions.contains(one.group); });
    co_return positions_;
}

Task<ShareStateClient::Results> ShareStateDriver::read_progress(std::string group,
                                                                std::vector<PartitionKey> keys) {
    auto results = co_await client_.read_summary(std::move(group), std::move(keys));
    server::EndOffsets::Epochs epochs;
    for (const ShareStateResult& one : results) {
        if (one.log_epoch != kNoLeaderEpoch) epochs.emplace(one.partition, one.log_epoch);
    }
    const auto ends = co_await end_offsets_.of_epochs(std::move(epochs));
    for (ShareStateResult& one : results) {
        const auto end = ends.find(one.partition);
        if (end == ends.end()) continue;
        one.start_offset = std::min(one.start_offset, end->second);
        one.delivery_complete_count = static_cast<int32_t>(
            std::min<int64_t>(one.delivery_complete_count, end->second - one.start_offset));
    }
    co_return results;
}

Task<> ShareStateDriver::refresh_positions(PartitionsByGroup partitions) {
    const Gate::Pass inside = running_.enter();
    std::vector<GroupPosition> positions;
    for (const auto& [group, keys] : partitions) {
        if (running_.is_closed()) break;
        const auto results = co_await read_progress(group, keys);
        for (const ShareStateResult& one : results) {
            const metadata::TopicPtr topic = metadata_.image().topic(one.partition.topic_id);
            if (!topic || one.error != ErrorCode::none || one.start_offset.value() < 0) continue;
            positions.push_back({group, topic->name, one.partition.index, one.start_offset,
                                 std::max(one.delivery_complete_count, 0)});
        }
    }
    positions_ = std::move(positions);
    is_refreshing_ = false;
    refreshed_.notify_all();
}

Task<> ShareStateDriver::close() {
    co_await end_offsets_.close();
    co_await running_.close();
}

}  // namespace ottla::broker
