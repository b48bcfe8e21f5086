// SPDX-License-Identifier: Apache-2.0
#include "features/backup/backup_status.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string_view>

#include "base/iso_time.h"
#include "base/settings/object_store.h"
#include "base/uuid.h"
#include "ottla/log.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

namespace {

/// Longer than a failover.
constexpr Duration kBackupProblemDelay = std::chrono::seconds(5);
constexpr Duration kBackupWarningInterval = std::chrono::minutes(1);
constexpr std::array<std::string_view, 4> kActivityNames = {
    "back up partitions", "update the restore point", "delete old parts of the backup",
    "check that the remote segments exist"};

Gauge& lag_gauge(Metrics& metrics, std::string_view source) {
    return metrics.gauge(
        "ottla_backup_lag_seconds",
        "Age of the oldest record that the newest restore point lacks, of the partitions led here.",
        fmt::format("source=\"{}\"", source));
}

}  // namespace

bool is_failure(const Error& error) {
    return error.code != ErrorCode::cancelled && error.code != ErrorCode::would_block &&
           error.code != ErrorCode::not_leader_or_follower;
}

BackupStatus::BackupStatus(const broker::Services& services)
    : services_(services),
      errors_(services.metrics.counter("ottla_backup_errors_total",
                                       "Failed attempts of the backup, which are retried.")),
      point_age_(services.metrics.gauge(
          "ottla_backup_point_age_seconds",
          "Age of the newest restore point; without one, the time since the broker's start.")),
      copied_lag_(lag_gauge(services.metrics, "copy")),
      tiered_lag_(lag_gauge(services.metrics, "segments")),
      points_(services.metrics.gauge("ottla_backup_points", "Restore points in the remote store.")),
      held_points_(services.metrics.gauge(
          "ottla_backup_held_points",
          "Restore points that are kept because the cluster has lost something that they have.")),
      is_paused_(services.metrics.gauge("ottla_remote_retention_paused",
                                        "1 while ottla.remote.retention.paused is true.")) {}

void BackupStatus::report(Activity activity, const Status& outcome) {
    const auto index = static_cast<size_t>(activity);
    std::optional<Failure>& failure = failures_.at(index);
    if (outcome || !is_failure(outcome.error())) return failure.reset();
    errors_.add();
    const Instant now = services_.ports.runtime.now();
    failure = {failure ? failure->first_at : now, now,
               fmt::format("failed to {}: {}", kActivityNames.at(index), outcome.error().detail)};
    if (now < next_warning_) return;
    next_warning_ = now + kBackupWarningInterval;
    services_.log.write(LogLevel::warning, "backup: " + failure->text + "; will retry");
}

void BackupStatus::update(const remote::RestorePointPtr& newest,
                          const remote::PointList& list,
                          const remote::MissingSegments& missing,
                          const OldestUnsaved& oldest,
                          Duration max_age,
                          int64_t clock_correction_ms) {
    const WallTime now = services_.ports.runtime.wall_time();
    if (!started_at_) started_at_ = now;
    const auto seconds_since = [now](WallTime time) {
        return (now.value() - std::min(time, now).value()) / 1000;
    };
    point_age_.set(seconds_since(newest ? WallTime{newest->name.time.value() - clock_correction_ms}
                                        : *started_at_));
    copied_lag_.set(seconds_since(oldest.copied));
    tiered_lag_.set(seconds_since(oldest.tiered));
    points_.set(std::ssize(list.points));
    held_points_.set(std::ssize(list.held));
    is_paused_.set(services_.metadata.settings().flag(setting::kOttlaRemoteRetentionPaused) ? 1
                                                                                            : 0);
    point_problems_.clear();
    if (!list.held.empty()) {
        point_problems_.push_back(
            fmt::format("the cluster has lost records or metadata that the restore point of {} "
                        "has, so that point is held: "
                        "see `ottla restore --list`, and restore it or give it up with `ottla "
                        "restore --release TIME`",
                        format_date_time(list.held.begin()->time)));
    }
    // After a downtime, the broker needs a moment for its first point.
    if (std::chrono::seconds(point_age_.value()) > max_age &&
        std::chrono::seconds(seconds_since(*started_at_)) > 5 * kBackupProblemDelay)
        point_problems_.push_back(
            fmt::format("this node has seen no new restore point for {} s", point_age_.value()));
    constexpr size_t kMaxNamedTopics = 10;
    constexpr std::string_view kMore = "and more (`ottla restore FILE --dry-run` names all)";
    for (const remote::FindingText& line :
         remote::describe_findings(oldest.findings, kMaxNamedTopics, kMore))
        point_problems_.push_back(line.text +
                                  ". Look for an open transaction with `ottla txn list`, and check "
                                  "the store and remote.log.manager.copy.max.bytes.per.second");
    if (newest && !newest->missing_packs.empty())
        point_problems_.push_back(
            fmt::format("the newest restore point lacks {} object(s), such as {}",
                        newest->missing_packs.size(), *newest->missing_packs.begin()));
    const auto needed = newest ? remote::first_needed(missing, *newest) : missing.end();
    if (needed == missing.end()) return;
    const auto& [id, range] = *needed;
    const metadata::TopicPtr topic = services_.metadata.image().topic(id.first);
    point_problems_.push_back(
        fmt::format("an object of the remote segment {} of {}-{} is missing or cut off, so no new "
                    "restore point is whole; put it back, or delete the records before offset {}",
                    to_string(range.last_segment), topic ? topic->name : to_string(id.first),
                    id.second.value(), range.end.value()));
}

std::vector<std::string> BackupStatus::problems() const {
    std::vector<std::string> found = point_problems_;
    for (const std::optional<Failure>& failure : failures_) {
        if (failure && failure->last_at - failure->first_at >= kBackupProblemDelay)
            found.push_back(failure->text);
    }
    return found;
}

}  // namespace ottla::backup
