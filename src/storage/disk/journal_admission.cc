// SPDX-License-Identifier: Apache-2.0
#include "storage/disk/journal_admission.h"

#include <algorithm>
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
    : directory_(directory),
      space_(space),
      all_resumed_(directory.runtime()),
      changed_(directory.runtime()) {}

const QueueState& JournalAdmission::state() {
    state_.logs = runs_.size();
    if (!runs_.empty()) state_.oldest_arrival = runs_.front().since;
    state_.lacks_capacity = space_.is_contended();
    return state_;
}

void JournalAdmission::note_commit() {
    state_.skipped_bytes = 0;
    wake();
}

bool JournalAdmission::try_enter(size_t bytes) {
    const Entrance entrance =
        directory_.journal().planner().entrance(bytes, state(), directory_.runtime().now());
    if (entrance == Entrance::skips_queue) state_.skipped_bytes += bytes;
    return entrance != Entrance::waits;
}

Task<> JournalAdmission::wait(FairAccount& account, size_t bytes, const void* log) {
    const Gate::Pass pass = directory_.gate().enter();
    if (!pass) co_return;
    Waiter waiter{kAppendHeaderBytes + bytes, Event(directory_.runtime())};
    waiter.in_queue = queue_.push(waiter, account, waiter.bytes);
    state_.bytes += waiter.bytes;
    state_.newest_arrival = directory_.runtime().now();
    const auto [known, is_new] = run_of_.try_emplace(log);
    if (is_new) known->second = runs_.insert(runs_.end(), {log, state_.newest_arrival});
    waiter.run = known->second;
    waiter.in_run = waiter.run->waiters.insert(waiter.run->waiters.end(), &waiter);
    if (is_gathering_) wake();
    if (!std::exchange(is_admitting_, true)) directory_.runtime().spawn(admit_waiters());
    (void)co_await waiter.admitted.wait();
    CHECK(waiter.bytes <= state_.admitted_bytes, "a waiter resumes only after its admission");
    state_.admitted_bytes -= waiter.bytes;
    if (state_.admitted_bytes == 0) all_resumed_.notify_all();
}

JournalAdmission::Waiter* JournalAdmission::admit(Waiter& waiter) {
    queue_.take(waiter.in_queue);
    state_.bytes -= waiter.bytes;
    state_.admitted_bytes += waiter.bytes;
    waiter.admitted.notify_all();
    waiter.run->waiters.erase(waiter.in_run);
    if (!waiter.run->waiters.empty()) return waiter.run->waiters.front();
    run_of_.erase(waiter.run->log);
    runs_.erase(waiter.run);
    return nullptr;
}

void JournalAdmission::carry_out(const AdmissionPlan& plan) {
    while (!queue_.empty()) {
        Waiter& first = queue_.front();
        if (!plan.admits(state_.admitted_bytes, first.bytes, first.run->waiters.size())) return;
        const size_t run_end = state_.admitted_bytes + plan.max_run_bytes;
        Waiter* next = admit(first);
        while (next != nullptr && state_.admitted_bytes + next->bytes <= run_end)
            next = admit(*next);
    }
}

Task<> JournalAdmission::admit_waiters() {
    const Gate::Pass pass = directory_.gate().enter();
    Journal& journal = directory_.journal();
    Runtime& runtime = directory_.runtime();
    co_await runtime.yield();  // The rest of the request joins the queue first.
    while (!queue_.empty()) {
        if (space_.is_contended())
            co_await wait_for_memory(directory_, space_, journal.planner().stall_time());
        const AdmissionPlan plan = directory_.is_ending()
                                       ? AdmissionPlan{.window_bytes = AdmissionPlan::kUnlimited}
                                       : journal.planner().plan_admission(state(), runtime.now());
        is_gathering_ = plan.is_gathering;
        carry_out(plan);
        if (state_.admitted_bytes > 0) {
            if (plan.needs_one_group) journal.expect(state_.admitted_bytes);
            (void)co_await all_resumed_.wait();
            journal.expect(0);
            continue;
        }
        // A group that waits for more bytes will get none.
        if (!plan.is_gathering) journal.hurry(journal.progress().newest_group);
        auto changed = changed_.wait();
        auto timeout = runtime.sleep_until(plan.expires_at);
        co_await when_any(changed, timeout);
    }
    is_admitting_ = false;
}

}  // namespace ottla::storage
