// SPDX-License-Identifier: Apache-2.0
#include "node/metadata/controller_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/backoff.h"
#include "base/interval.h"
#include "base/settings/requests.h"
#include "metadata/undelete.h"

namespace ottla::node {

namespace {

/// Bounds how long a lost AlterPartition request can make a leader wait for a dead follower.
constexpr Duration kAttemptTimeout = std::chrono::seconds(5);
constexpr Duration kAssignmentTimeout = std::chrono::seconds(30);

}  // namespace

broker::NodeReport ControllerRequests::report() const {
    broker::NodeReport report = node_.quorum.report();
    report.problems = node_.registration.addresses().problems();
    return report;
}

Task<Result<Buffer>> ControllerRequests::ask(controller::ControllerAsk request) {
    // Each node compares the clocks itself.
    if (controller::is_clock_request(request))
        co_return co_await node_.quorum.answer_here(std::move(request));
    const Duration timeout = interval_of(node_.config.settings.number(setting::kRequestTimeoutMs));
    if (request.is_single_attempt) {
        const Instant deadline =
            node_.lifecycle.runtime().now() + std::min(timeout, kAttemptTimeout);
        co_return co_await node_.quorum.channel().ask(std::move(request), deadline);
    }
    auto sending =
        node_.quorum.channel().ask(std::move(request), node_.lifecycle.runtime().now() + timeout);
    CO_TRY(Buffer response, co_await std::move(sending));
    // Until the rebuild no metadata is applied here, and the brokers that it waits for may need this
    // response to start.
    if (!node_.metadata.awaits_rebuild()) (void)co_await node_.metadata.show_committed();
    co_return response;
}

Task<Status> ControllerRequests::assign_directories(std::vector<broker::AssignedLog> logs) {
    if (node_.lifecycle.is_stopping())
        co_return fail(ErrorCode::not_controller, "the node is stopping");
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = node_.config.id.value();
    request.broker_epoch = broker_epoch().value();
    for (const storage::ServedDirectory& served : node_.storage.directories().served()) {
        protocol::AssignReplicasToDirsRequest::DirectoryData wanted;
        wanted.id = served.directory_id;
        for (const broker::AssignedLog& log : logs) {
            if (log.log_dir != served.path) continue;
            const bool same =
                !wanted.topics.empty() && wanted.topics.back().topic_id == log.key.topic_id;
            auto& topic = same ? wanted.topics.back() : wanted.topics.emplace_back();
            topic.topic_id = log.key.topic_id;
            topic.partitions.push_back({log.key.index.value()});
        }
        if (!wanted.topics.empty()) request.directories.push_back(std::move(wanted));
    }
    auto assigning = node_.quorum.request(std::move(request), kAssignmentTimeout);
    CO_TRY(const auto response, co_await std::move(assigning));
    if (response.error_code != 0) {
        const auto code = static_cast<ErrorCode>(response.error_code);
        co_return fail(code, fmt::format("the controller returned {}", name_of(code)));
    }
    co_return co_await node_.metadata.show_committed();
}

/// In the background: it waits for metadata that this node has to apply.
void ControllerRequests::assign_misplaced() {
    if (broker_epoch().value() < 0) return;
    std::vector<broker::AssignedLog> logs = node_.partitions.placement().take_misplaced();
    if (!logs.empty()) node_.lifecycle.runtime().spawn(assign_in_background(std::move(logs)));
    if (!node_.partitions.withdrawing().empty() && !std::exchange(is_withdrawing_, true))
        node_.lifecycle.runtime().spawn(withdraw_in_background());
}

/// The metadata that shows a withdrawal ends it, so the responses do not matter.
Task<> ControllerRequests::withdraw_in_background() {
    constexpr size_t kMaxPartitions = 2000;
    Backoff backoff(node_.lifecycle.runtime(), kDefaultBackoff);
    const Gate::Pass pass = node_.lifecycle.background().enter();
    while (pass && !node_.lifecycle.is_stopping() && !node_.partitions.withdrawing().empty()) {
        protocol::AssignReplicasToDirsRequest request;
        request.broker_id = node_.config.id.value();
        request.broker_epoch = broker_epoch().value();
        auto& absent = request.directories.emplace_back();
        absent.id = metadata::kAbsentDirectory;
        for (const auto& key : node_.partitions.withdrawing() | std::views::take(kMaxPartitions))
            absent.topics.push_back({key.topic_id, {{key.index.value()}}});
        (void)co_await node_.quorum.request(std::move(request), kAttemptTimeout);
        if (!node_.lifecycle.is_stopping()) co_await node_.lifecycle.sleep_for(backoff.next());
    }
    is_withdrawing_ = false;
}

Task<> ControllerRequests::assign_in_background(std::vector<broker::AssignedLog> logs) {
    const Gate::Pass pass = node_.lifecycle.background().enter();
    Backoff backoff(node_.lifecycle.runtime(), kBackgroundBackoff);
    for (bool is_first = true; pass && !node_.lifecycle.is_stopping(); is_first = false) {
        const Status assigned = co_await assign_directories(logs);
        std::erase_if(logs,
                      [this](const auto& log) { return !node_.partitions.is_unplaced(log.key); });
        if (logs.empty() || node_.lifecycle.is_stopping()) co_return;
        if (is_first) {
            node_.lifecycle.log().write(
                LogLevel::warning,
                fmt::format(
                    "the controller has not yet recorded the log directory of {} replica(s), "
                    "retrying: {}",
                    logs.size(),
                    assigned ? "a replica on a new disk stays offline until another replica leads "
                               "its partition"
                             : assigned.error().detail));
        }
        co_await node_.lifecycle.sleep_for(backoff.next());
    }
}

}  // namespace ottla::node
