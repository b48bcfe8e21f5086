// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/recovery_review.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "base/recovery_epochs.h"
#include "controller/automatic_changes.h"
#include "node/quorum/lost_metadata.h"
#include "ottla/workers.h"
#include "protocol/incremental_alter_configs.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::node {
namespace {

constexpr Duration kAlterTimeout = std::chrono::seconds(10);
constexpr size_t kMaxTopicsPerAlter = 1000;

/// That happens if a recovery starts from a copy that is older than an earlier recovery.
bool reuses_leader_epochs(const metadata::MetadataImage& lost, const metadata::MetadataImage& now) {
    for (const auto& [id, topic] : lost.topics_by_id) {
        const metadata::TopicPtr same = now.topic(id);
        // Other partitions may have been added again since the recovery.
        const metadata::Partition* const before = topic->partition(PartitionIndex{0});
        const metadata::Partition* const after =
            same ? same->partition(PartitionIndex{0}) : nullptr;
        if (before != nullptr && after != nullptr &&
            before->leader_epoch.value() >= kRecoveryEpochGap &&
            !is_across_recovery(before->leader_epoch, after->leader_epoch))
            return true;
    }
    return false;
}

Task<Result<bool>> has_marker(FileSystem& files, std::string folder, std::string_view name) {
    const auto status = co_await files.status(storage::join_path(folder, name));
    if (status || status.error().code == ErrorCode::not_found) co_return status.has_value();
    co_return std::unexpected(status.error());
}

/// A marker that stays makes the next start repeat its work.
Task<> remove_marker(FileSystem& files, std::string folder, std::string_view name) {
    (void)co_await storage::remove_file(files, storage::join_path(folder, name));
    (void)co_await files.sync_directory(folder);
}

}  // namespace

Task<Status> RecoveryReview::open(std::string folder) {
    folder_ = std::move(folder);
    FileSystem& files = lifecycle_.ports().files;
    CO_TRY(const auto replaced, co_await raft::list_replaced(files, folder_));
    has_replaced_ = !replaced.empty();
    for (const std::string& path : replaced) {
        CO_TRY(const bool diverged, co_await has_marker(files, path, raft::kDivergedMarker));
        CO_TRY(const bool unreviewed, co_await has_marker(files, path, raft::kUnreviewedMarker));
        CO_TRY(const bool unsorted, co_await has_marker(files, path, raft::kUnsortedMarker));
        has_diverged_ = has_diverged_ || diverged;
        if ((unreviewed || unsorted) && config_.is_broker) unsorted_.push_back(path);
        if (unreviewed && config_.is_broker) unreviewed_.push_back(path);
    }
    CO_TRY(may_rebuild_, co_await has_marker(files, folder_, raft::kRebuildMarker));
    CO_TRY(is_restored_, co_await has_marker(files, folder_, raft::kRestoredMarker));
    // Only a later recovery reads it, so it is not synced, and the next start repairs it.
    const std::string cluster_id = co_await raft::read_cluster_id(files, folder_);
    if (cluster_id != config_.cluster_id)
        (void)co_await files.put(storage::join_path(folder_, raft::kClusterIdFile),
                                 Buffer::copy_of(config_.cluster_id + '\n'));
    co_return Status();
}

Task<Status> RecoveryReview::run() {
    while (!unreviewed_.empty() && !quorum_.driver().is_recovery_complete())
        CO_TRY_STATUS(co_await wait_for("the active controller to complete the recovery"));
    for (const std::string& folder : unreviewed_) CO_TRY_STATUS(co_await review(folder));
    co_return Status();
}

Task<Status> RecoveryReview::review(std::string folder) {
    const auto copy = co_await raft::read_metadata_copy(lifecycle_.ports().files, folder);
    auto replay = [&copy] { return copy ? image_of(*copy) : std::unexpected(copy.error()); };
    const auto lost = co_await run_on_worker(lifecycle_.runtime(), replay);
    if (!lost) {
        co_return fail(
            lost.error().code,
            fmt::format("cannot read {}: {}. Check the retention settings of all topics, "
                        "and then move that folder away",
                        folder, lost.error().detail));
    }
    const raft::Term own = copy->quorum.lineage.latest_recovery();
    if (own != quorum_.driver().raft().quorum().lineage.recovery() &&
        reuses_leader_epochs(**lost, *quorum_.image())) {
        co_return fail(ErrorCode::fenced_leader_epoch,
                       fmt::format("the quorum was recovered from a copy that is older than an "
                                   "earlier recovery, and repeats leader epochs of this broker's "
                                   "logs: run `ottla quorum recover` again, with --from {}",
                                   folder));
    }
    co_return co_await restore_retention(*lost, std::move(folder));
}

Task<Status> RecoveryReview::restore_retention(metadata::ImagePtr lost, std::string folder) {
    const metadata::EffectiveSettings settings(config_.settings, config_.id);
    while (true) {
        auto compare = [&, now = quorum_.image()] { return lost_retention(*lost, *now, settings); };
        const auto topics = co_await run_on_worker(lifecycle_.runtime(), compare);
        if (topics.empty() || config_.faults.planted("roll-back-retention")) co_return Status();
        protocol::IncrementalAlterConfigsRequest request;
        for (const auto& [topic, values] : topics) {
            if (request.resources.size() == kMaxTopicsPerAlter) break;
            auto& resource = request.resources.emplace_back();
            resource.resource_type = static_cast<int8_t>(metadata::ResourceType::topic);
            resource.resource_name = topic;
            for (const auto& [name, value] : values) resource.configs.push_back({name, 0, value});
        }
        const auto response = co_await quorum_.request(std::move(request), kAlterTimeout,
                                                       std::string(controller::kRecoveryClientId));
        std::string awaited = "the settings that the recovery has rolled back to be restored";
        const auto results = response.value_or(protocol::IncrementalAlterConfigsResponse());
        for (const auto& result : results.responses) {
            const auto values = topics.find(result.resource_name);
            if (values == topics.end()) continue;
            const std::string what = fmt::format("{} for topic {}", values->second, values->first);
            if (result.error_code == 0) {
                lifecycle_.log().write(LogLevel::warning,
                                       "the recovery has rolled back settings that keep records: "
                                       "setting " +
                                           what);
                continue;
            }
            awaited = fmt::format(
                "the settings {}, which the recovery has rolled back and this node failed to set "
                "({}). To accept the loss of records instead, move {} away and restart this node",
                what, name_of(ErrorCode{result.error_code}), folder);
        }
        CO_TRY_STATUS(co_await wait_for(std::move(awaited)));
    }
}

Task<Status> RecoveryReview::wait_for(std::string what) {
    const bool goes_on = co_await lifecycle_.retries().wait_for(std::move(what));
    if (goes_on) co_return Status();
    co_return fail(ErrorCode::cancelled, "the node was stopped before it joined");
}

metadata::DeletionEvidence RecoveryReview::deletion_evidence() const {
    // A quorum that never knew this broker may have been founded anew.
    if (is_reviewing() || quorum_.image()->broker(config_.id) == nullptr)
        return {.trusts_assignments = false, .trusts_trash = false};
    return {quorum_.driver().found().topics(), !has_replaced_};
}

Task<> RecoveryReview::finish() {
    FileSystem& files = lifecycle_.ports().files;
    for (const std::string& folder : unreviewed_) {
        (void)co_await files.rename(storage::join_path(folder, raft::kUnreviewedMarker),
                                    storage::join_path(folder, raft::kUnsortedMarker));
        (void)co_await files.sync_directory(folder);
    }
    if (may_rebuild_) co_await remove_marker(files, folder_, raft::kRebuildMarker);
    if (is_restored_) co_await remove_marker(files, folder_, raft::kRestoredMarker);
}

Task<> RecoveryReview::finish_review() {
    for (const std::string& folder : unsorted_)
        co_await remove_marker(lifecycle_.ports().files, folder, raft::kUnsortedMarker);
}

}  // namespace ottla::node
