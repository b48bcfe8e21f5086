// SPDX-License-Identifier: Apache-2.0
#include "storage/disk/journal_admission.h"

#include <utility>

#include "storage/disk/directory_space.h"

namespace ottla::storage {

namespace {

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
    : directory_(directory), space_(space), all_resumed_(directory.runtime()) {}

Instant JournalAdmission::stalls_at() const {
    return directory_.journal().progress_time() + kStallTime;
}

bool JournalAdmission::is_stalled() const {
    const Journal& journal = directory_.journal();
    const bool is_idle = journal.waiting_bytes() + journal.running_bytes() == 0;
    return directory_.is_ending() || (!is_idle && directory_.runtime().now() >= stalls_at());
}

bool JournalAdmission::try_enter(size_t bytes) {
    const Journal& journal = directory_.journal();
    if (queue_.empty() && !space_.is_contended() &&
        journal.waiting_bytes() + admitted_bytes_ < journal.window().bytes())
        return true;
    if (std::exchange(skipped_after_, journal.durable_through()) != journal.durable_through())
        skipped_bytes_ = 0;
    if (bytes > kMaxSmallWriteBytes || skipped_bytes_ + bytes > journal.window().bytes() / 4)
        return false;
    skipped_bytes_ += bytes;
    return true;
}

Task<> JournalAdmission::wait(FairAccount& account, size_t bytes) {
    const Gate::Pass pass = directory_.gate().enter();
    if (!pass) co_return;
    Waiter waiter{directory_.journal().max_append_size(bytes), Event(directory_.runtime())};
    queue_.push(waiter, account, waiter.bytes);
    if (!std::exchange(is_admitting_, true)) directory_.runtime().spawn(admit_waiters());
    // A runtime may resume tasks in any order.
    while (admitted_.empty() || admitted_.front() != &waiter) (void)co_await waiter.changed.wait();
    admitted_.pop_front();
    admitted_bytes_ -= waiter.bytes;
    (admitted_.empty() ? all_resumed_ : admitted_.front()->changed).notify_all();
}

void JournalAdmission::admit_first() {
    Waiter& waiter = *admitted_.emplace_back(&queue_.pop());
    admitted_bytes_ += waiter.bytes;
    waiter.changed.notify_all();
}

void JournalAdmission::admit_next_commit() {
    const Journal& journal = directory_.journal();
    const size_t window = journal.window().bytes();
    if (journal.window().expects_small_writes() && journal.running_bytes() > window / 4) return;
    while (!queue_.empty()) {
        const size_t bytes = journal.waiting_bytes() + admitted_bytes_;
        if (bytes > window / 2 && bytes + queue_.front().bytes > window) return;
        admit_first();
    }
}

Task<> JournalAdmission::admit_waiters() {
    const Gate::Pass pass = directory_.gate().enter();
    co_await directory_.runtime().yield();  // The rest of the request joins the queue first.
    while (!queue_.empty()) {
        if (space_.is_contended()) co_await wait_for_memory(directory_, space_, stalls_at());
        while (!queue_.empty() && is_stalled()) admit_first();
        admit_next_commit();
        if (admitted_bytes_ > 0) {
            (void)co_await all_resumed_.wait();
            continue;
        }
        auto commit = directory_.journal().commit_changed().wait();
        auto stall = directory_.runtime().sleep_until(stalls_at());
        co_await when_any(commit, stall);
    }
    is_admitting_ = false;
}

}  // namespace ottla::storage
