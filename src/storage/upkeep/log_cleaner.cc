// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/log_cleaner.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/upkeep/cleaner_lease.h"
#include "storage/upkeep/cleaning.h"

namespace ottla::storage {
namespace {

/// Looked at before others get their turn.
constexpr size_t kLogsInTurn = 256;
constexpr uint32_t kMaxBackoffDoublings = 4;

}  // namespace

LogCleaner::LogCleaner(LogHost& host, CleanerPool& pool, uint64_t cleaners)
    : home_(host.context()),
      logs_(host.logs()),
      changed_(home_.runtime()),
      lease_(std::make_unique<CleanerLease>(home_, pool, cleaners, changed_)) {}

LogCleaner::~LogCleaner() = default;

Task<> LogCleaner::run() {
    const Gate::Pass inside = home_.gate().enter();
    home_.runtime().spawn(lease_->watch());
    for (;;) {
        const bool goes_on = co_await home_.rest(home_.settings().cleaner_backoff, changed_);
        if (!goes_on) break;
        bool more = home_.settings().cleaner_enabled;
        while (more && !home_.error() && !home_.gate().is_closed()) {
            more = co_await clean_dirtiest();
        }
    }
    while (!retries_.empty()) forget_retry(retries_.begin()->first);
}

Task<> LogCleaner::find_due_logs() {
    for (auto at = retries_.begin(); at != retries_.end();) {
        const uint64_t instance = (at++)->first;
        if (logs_.find(instance) == nullptr) forget_retry(instance);
    }
    std::vector<std::pair<int64_t, uint64_t>> by_dirty_ratio;
    size_t looked_at = 0;
    for (const uint64_t instance : logs_.instances()) {
        if (++looked_at % kLogsInTurn == 0) co_await home_.runtime().yield();
        if (is_deferred_.contains(instance)) continue;
        const CleaningPlan plan = plan_of(logs_.find(instance));
        const auto retry = retries_.find(instance);
        if (!plan.due) {
            forget_retry(instance);
        } else if (retry == retries_.end() || retry->second.at <= home_.runtime().now()) {
            by_dirty_ratio.emplace_back(plan.dirty_millionths, instance);
        }
    }
    std::ranges::sort(by_dirty_ratio);
    for (const auto& [ratio, instance] : by_dirty_ratio) due_.push_back(instance);
}

Task<bool> LogCleaner::clean_dirtiest() {
    if (lease_->has_loan() && !deferred_.empty()) {
        co_await clean(take_deferred(), /*has_waited=*/true);
        co_return true;
    }
    if (due_.empty()) co_await find_due_logs();
    request_loan();
    if (due_.empty()) co_return lease_->has_loan();
    const uint64_t instance = due_.back();
    due_.pop_back();
    co_await clean(instance, /*has_waited=*/false);
    co_return true;
}

uint64_t LogCleaner::take_deferred() {
    const uint64_t instance = deferred_.front();
    deferred_.pop_front();
    is_deferred_.erase(instance);
    return instance;
}

void LogCleaner::request_loan() {
    if (deferred_.empty() || lease_->is_waiting() || lease_->has_loan()) return;
    // Each dirty offset may have a key of its own.
    const CleaningPlan plan = plan_of(logs_.find(deferred_.front()));
    lease_->request(
        OffsetMap::bytes_for(static_cast<uint64_t>(plan.first_uncleanable - plan.first_dirty)));
}

Task<> LogCleaner::clean(uint64_t instance, bool has_waited) {
    LogInstance* const log = logs_.find(instance);
    const CleaningPlan plan = plan_of(log);
    const Gate::Pass user = plan.due ? log->users().enter() : Gate::Pass();
    if (!user) {
        if (plan.due) note_outcome(*log, fail(ErrorCode::cancelled, "the log is closing"));
        if (has_waited) co_await lease_->release();
        co_return;
    }
    auto memory = deferred_.empty() ? Cleaning::Memory::borrowed : Cleaning::Memory::reserved;
    if (has_waited) memory = Cleaning::Memory::granted;
    Cleaning cleaning(*log, plan, *lease_, memory, swaps_);
    const Status done = co_await cleaning.run();
    if (cleaning.is_deferred()) {
        deferred_.push_back(instance);
        is_deferred_.insert(instance);
    } else {
        note_outcome(*log, done);
    }
}

void LogCleaner::note_outcome(LogInstance& log, const Status& outcome) {
    if (outcome) return forget_retry(log.state().identity().instance);
    Retry& retry = retries_[log.state().identity().instance];
    const ErrorCode code = outcome.error().code;
    // offset_out_of_range: retention was quicker.
    const bool was_aborted = code == ErrorCode::cancelled ||
                             code == ErrorCode::offset_out_of_range || !log.state().usable();
    const Duration base = std::clamp<Duration>(home_.settings().cleaner_backoff,
                                               std::chrono::milliseconds(1), std::chrono::hours(1));
    const Duration backoff = base * (1U << std::min(retry.failures, kMaxBackoffDoublings));
    retry.at = home_.runtime().now() + backoff;
    if (was_aborted) return;
    retry.error = outcome.error();
    ++retry.failures;
    StoreObserver* const observer = home_.observer();
    if (observer == nullptr) return;
    if (retry.failures == 1) observer->uncleanable_logs_changed(1);
    observer->cleaning_failed(
        fmt::format("failed to compact {}, retrying in {} ms: {}", partition_name(log),
                    backoff / std::chrono::milliseconds(1), outcome.error().detail));
}

std::optional<Error> LogCleaner::failure_of(uint64_t instance) const {
    const auto retry = retries_.find(instance);
    return retry == retries_.end() ? std::nullopt : retry->second.error;
}

void LogCleaner::forget_retry(uint64_t instance) {
    const auto retry = retries_.extract(instance);
    if (retry.empty() || retry.mapped().failures == 0) return;
    if (home_.observer() != nullptr) home_.observer()->uncleanable_logs_changed(-1);
}

}  // namespace ottla::storage
