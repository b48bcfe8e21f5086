// SPDX-License-Identifier: Apache-2.0
#include "storage/disk/journal_admission.h"

#include <algorithm>
#include <utility>

#include "storage/disk/directory_space.h"

namespace ottla::storage {

namespace {

/// In latencies of the device: the longest wait for a run to grow, and the pause in arrivals that ends it.
constexpr int kMaxGatherTime = 48;
constexpr int kMaxArrivalGap = 4;
constexpr Duration kTimerResolution = std::chrono::milliseconds(1);
/// In minimal runs: what is admitted of one log at a time.
constexpr size_t kMaxRunSize = 10;

/// Those who wait for memory behind the queue are no longer served fairly. But a follower that waits in the queue holds up its
/// partitions in other directories, so this ends at the deadline.
Task<> wait_for_memory(DirectoryContext& directory, DirectorySpace& space, Instant deadline) {
    while (!space.has_room()) {
        if (directory.runtime().now() >= deadline) co_return;
        directory.listener().on_pressure();
        auto changed = directory.capacity_changed().wait();
        auto timeout = directory.runtime().sleep_until(deadline);
        co_await when_any(changed, timeout);
    }
    co_await space.wait_for_room();  // At once, which ends the contention.
}

}  // namespace

JournalAdmission::JournalAdmission(DirectoryContext& directory, DirectorySpace& space)
    : directory_(directory),
      space_(space),
      all_resumed_(directory.runtime()),
      gathered_(directory.runtime()) {}

Instant JournalAdmission::stalls_at() const {
    const Journal& journal = directory_.journal();
    return journal.progress_time() +
           std::clamp(4 * journal.last_commit_time(), kStallTime, 10 * kStallTime);
}

/// Zero if waiting for larger runs would gain nothing.
size_t JournalAdmission::wanted_run_bytes() const {
    const Journal& journal = directory_.journal();
    const bool gathers =
        journal.has_backlog() && kMaxArrivalGap * journal.latency() >= kTimerResolution;
    return gathers ? journal.min_run_bytes() * 5 / 2 : 0;
}

Instant JournalAdmission::gathers_until() const {
    if (queued_bytes_ >= runs_.size() * wanted_run_bytes()) return {};
    const Duration latency = directory_.journal().latency();
    return std::min(runs_.front().since + kMaxGatherTime * latency,
                    last_arrival_ + kMaxArrivalGap * latency);
}

bool JournalAdmission::is_stalled() const {
    const Journal& journal = directory_.journal();
    const bool is_idle = journal.waiting_bytes() + journal.running_bytes() == 0;
    return directory_.is_ending() || (!is_idle && directory_.runtime().now() >= stalls_at());
}

bool JournalAdmission::try_enter(size_t bytes) {
    const Journal& journal = directory_.journal();
    const bool is_small = bytes <= journal.max_small_bytes();
    if (queue_.empty() && (is_small || bytes >= wanted_run_bytes()) && !space_.is_contended() &&
        journal.waiting_bytes() + admitted_bytes_ < journal.window().bytes())
        return true;
    if (std::exchange(skipped_after_, journal.durable_through()) != journal.durable_through())
        skipped_bytes_ = 0;
    if (!is_small || skipped_bytes_ + bytes > journal.window().bytes() / 4) return false;
    skipped_bytes_ += bytes;
    return true;
}

Task<> JournalAdmission::wait(FairAccount& account, size_t bytes, const void* log) {
    const Gate::Pass pass = directory_.gate().enter();
    if (!pass) co_return;
    Waiter waiter{kAppendHeaderBytes + bytes, Event(directory_.runtime())};
    waiter.in_queue = queue_.push(waiter, account, waiter.bytes);
    queued_bytes_ += waiter.bytes;
    last_arrival_ = directory_.runtime().now();
    const auto [known, is_new] = run_of_.try_emplace(log);
    if (is_new) known->second = runs_.insert(runs_.end(), {log, last_arrival_});
    waiter.run = known->second;
    waiter.in_run = waiter.run->waiters.insert(waiter.run->waiters.end(), &waiter);
    if (gathers_until() <= last_arrival_) gathered_.notify_all();
    if (!std::exchange(is_admitting_, true)) directory_.runtime().spawn(admit_waiters());
    // A runtime may resume tasks in any order.
    while (admitted_.empty() || admitted_.front() != &waiter) (void)co_await waiter.changed.wait();
    admitted_.pop_front();
    admitted_bytes_ -= waiter.bytes;
    (admitted_.empty() ? all_resumed_ : admitted_.front()->changed).notify_all();
}

JournalAdmission::Waiter* JournalAdmission::admit(Waiter& waiter) {
    admitted_.push_back(&queue_.take(waiter.in_queue));
    queued_bytes_ -= waiter.bytes;
    admitted_bytes_ += waiter.bytes;
    waiter.changed.notify_all();
    waiter.run->waiters.erase(waiter.in_run);
    if (!waiter.run->waiters.empty()) return waiter.run->waiters.front();
    run_of_.erase(waiter.run->log);
    runs_.erase(waiter.run);
    return nullptr;
}

void JournalAdmission::admit_next_commit() {
    const Journal& journal = directory_.journal();
    const size_t window = journal.window().bytes();

    // With few logs the fair order gives large runs too.
    const size_t max_run = kMaxRunSize * journal.min_run_bytes();
    const bool takes_runs = journal.has_backlog() && runs_.size() * max_run > window;
    const bool lets_runs_grow =
        takes_runs && wanted_run_bytes() > 0 && queued_bytes_ < runs_.size() * max_run;
    if ((lets_runs_grow || journal.window().expects_small_writes()) &&
        journal.running_bytes() > window / 4)
        return;
    while (!queue_.empty()) {
        const size_t bytes = journal.waiting_bytes() + admitted_bytes_;
        const Waiter& first = queue_.front();
        const size_t run =
            takes_runs ? std::min(first.bytes * first.run->waiters.size(), max_run) : 0;
        if (bytes > window / 2 && bytes + std::max(first.bytes, run) > window) return;
        const size_t run_end = admitted_bytes_ + max_run;
        Waiter* next = admit(queue_.front());
        while (takes_runs && next != nullptr && admitted_bytes_ + next->bytes <= run_end)
            next = admit(*next);
    }
}

Task<> JournalAdmission::admit_waiters() {
    const Gate::Pass pass = directory_.gate().enter();
    co_await directory_.runtime().yield();  // The rest of the request joins the queue first.
    while (!queue_.empty()) {
        if (space_.is_contended()) co_await wait_for_memory(directory_, space_, stalls_at());
        while (!queue_.empty() && is_stalled()) admit(queue_.front());
        if (const Instant until = gathers_until(); directory_.runtime().now() < until) {
            auto gathered = gathered_.wait();
            auto timeout = directory_.runtime().sleep_until(until);
            co_await when_any(gathered, timeout);
            continue;
        }
        admit_next_commit();
        if (admitted_bytes_ > 0) {
            if (directory_.journal().has_backlog()) directory_.journal().expect(admitted_bytes_);
            (void)co_await all_resumed_.wait();
            directory_.journal().expect(0);
            continue;
        }
        // A group that waits for more bytes will get none.
        directory_.journal().hurry(directory_.journal().newest_group());
        auto commit = directory_.journal().commit_changed().wait();
        auto stall = directory_.runtime().sleep_until(stalls_at());
        co_await when_any(commit, stall);
    }
    is_admitting_ = false;
}

}  // namespace ottla::storage
