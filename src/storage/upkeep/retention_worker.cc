// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/retention_worker.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "storage/upkeep/retention.h"
#include "storage/upkeep/segment_access.h"

namespace ottla::storage {
namespace {

/// The first look comes soon after a start, as Kafka's does.
constexpr Duration kFirstLook = std::chrono::seconds(30);
constexpr Duration kBlockedWarningInterval = std::chrono::hours(24);

std::string describe(const LogInstance& log, const RetentionDecision& took) {
    std::string rules;
    if (took.by_size != 0) {
        rules = fmt::format("{} by retention.bytes={}", took.by_size,
                            log.state().config().retention_bytes);
    }
    if (took.by_time != 0) {
        rules += fmt::format("{}{} by retention.ms={}", rules.empty() ? "" : ", ", took.by_time,
                             log.state().config().retention_ms);
    }
    return fmt::format(
        "{0}-{1}: deleted {3} segments of {4} bytes ({5}); the log start offset is "
        "now {2}",
        log.state().identity().name.topic, log.state().identity().name.partition.value(),
        took.log_start.value(), took.segments, took.bytes, rules);
}

}  // namespace

Task<> RetentionWorker::run() {
    const Gate::Pass inside = home_.gate().enter();
    Duration wait = std::min(kFirstLook, home_.settings().retention_check_interval);
    for (;;) {
        const bool goes_on = co_await home_.rest(wait);
        if (!goes_on) co_return;
        co_await check_all();
        wait = home_.settings().retention_check_interval;
    }
}

Task<> RetentionWorker::check_all() {
    for (auto at = blocked_.begin(); at != blocked_.end();) {
        const uint64_t instance = at++->first;
        if (logs_.find(instance) == nullptr) forget_blocked(instance);
    }
    for (const uint64_t instance : logs_.instances()) {
        LogInstance* log = logs_.find(instance);
        if (log == nullptr || log->state().is_copy()) continue;
        const Gate::Pass user = log->users().enter();
        if (!user || !log->state().usable()) continue;
        log->state().expire_producers(home_.runtime().wall_time());
        // A file that cannot be looked at now is looked at next time.
        static_cast<void>(co_await check(instance, *log));
        co_await home_.runtime().yield();
    }
}

void RetentionWorker::forget_blocked(uint64_t instance) {
    if (blocked_.erase(instance) != 0) home_.observer()->blocked_logs_changed(-1);
}

void RetentionWorker::check_future_timestamps(uint64_t instance,
                                              const LogInstance& log,
                                              const LogFacts& facts) {
    const std::optional<SegmentFacts> segment = find_future_segment(log.state().config(), facts);
    if (!segment || home_.observer() == nullptr) return forget_blocked(instance);
    const Instant now = home_.runtime().now();
    const auto [entry, is_new] = blocked_.emplace(instance, now);
    if (is_new) home_.observer()->blocked_logs_changed(1);
    if (now < entry->second) return;
    entry->second = now + kBlockedWarningInterval;
    const int64_t timestamp = segment->largest_timestamp.value();
    const int64_t minutes = (timestamp - facts.now.value()) / 60'000;
    constexpr int64_t kMinutesPerDay = 1440;
    home_.observer()->retention_blocked(fmt::format(
        "{}-{}: the segment at offset {} has the timestamp {}, which is {} in the future. Until "
        "then, neither it nor later segments age for retention.ms and min.compaction.lag.ms",
        log.state().identity().name.topic, log.state().identity().name.partition.value(),
        segment->base.value(), timestamp,
        minutes < 2 * kMinutesPerDay ? fmt::format("{} min", minutes)
                                     : fmt::format("{} days", minutes / kMinutesPerDay)));
}

Task<Status> RetentionWorker::check(uint64_t instance, LogInstance& log) {
    CO_TRY(const std::vector<SegmentFacts> facts, co_await list_segments(log));
    LogFacts seen;
    seen.segments = facts;
    seen.log_start = log.state().ends().start();
    seen.log_end = log.state().ends().end();
    seen.high_watermark =
        std::min(log.state().ends().high_watermark(), log.state().ends().durable());
    seen.now = home_.runtime().wall_time();
    check_future_timestamps(instance, log, seen);
    // The retention of a tiered log depends on what is in the remote store (features/tiering).
    LogConfig rules = log.state().config();
    rules.deletes = rules.deletes && !rules.tiering.is_enabled;
    const RetentionDecision decision = decide_retention(rules, seen);
    if (decision.segments == 0) co_return Status();
    if (decision.roll && log.state().segments().active().size() > 0)
        log.state().roll_to(log.state().ends().end());
    if (decision.log_start > log.state().ends().start()) {
        CO_TRY_STATUS(log.state().delete_before(decision.log_start));
        if (home_.observer() != nullptr) home_.observer()->retention_took(describe(log, decision));
        co_return Status();
    }
    // Below the log's start already, but they held unflushed bytes when it moved.
    log.state().release_head();
    co_return Status();
}

}  // namespace ottla::storage
