// SPDX-License-Identifier: Apache-2.0
// JournalAdmission: the queue in front of one journal (docs/adr/0190). Producers, followers and moves append only while
// less than the commit window waits for the next commit, and otherwise wait here, in FairQueue order. Coordinators and
// transaction markers do not ask. Small batches skip the queue, up to a quarter of the window for each commit.
// While there are small writes, the queue moves only between two large commits, so that those get a short one in between.
// Under a backlog, the batches of one log are admitted together, so that a short commit has a few large runs that
// are worth a direct write. While those are small and more batches keep coming, the queue waits a moment for them.
//
// Invariants: the waiters of one account resume in the order in which they came. A waiter's bytes count from its admission
// until it resumes, when it has to append without waiting for anything else. Nobody waits here for a journal that is
// offline, or has made no progress for kStallTime, or a few commits of a slow device:
// errors and timeouts are those of the append.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include <deque>
#include <list>
#include <unordered_map>
#include "base/fair_queue.h"
#include "ottla/sync.h"

namespace ottla::storage {

class DirectoryContext;
class DirectorySpace;

class JournalAdmission {
public:
    static constexpr Duration kStallTime = std::chrono::milliseconds(250);

    JournalAdmission(DirectoryContext& directory, DirectorySpace& space);

    /// Whether `bytes` may be appended at once.
    [[nodiscard]] bool try_enter(size_t bytes);
    /// `account` outlives the wait. `log` tells the logs apart, and is the same for all waiters of an account.
    Task<> wait(FairAccount& account, size_t bytes, const void* log = nullptr);

private:
    struct Waiter;
    /// The waiters of one log, in the order in which they came.
    struct Run {
        const void* log;
        Instant since;
        std::list<Waiter*> waiters{};
    };
    struct Waiter {
        size_t bytes;
        Event changed;
        FairQueue<Waiter>::Position in_queue{};
        std::list<Run>::iterator run{};
        std::list<Waiter*>::iterator in_run{};
    };

    [[nodiscard]] size_t wanted_run_bytes() const;
    [[nodiscard]] Instant gathers_until() const;
    [[nodiscard]] bool is_stalled() const;
    /// Returns the next waiter of the same log, if there is one.
    Waiter* admit(Waiter& waiter);
    void admit_next_commit();
    [[nodiscard]] Instant stalls_at() const;
    Task<> admit_waiters();

    DirectoryContext& directory_;
    DirectorySpace& space_;
    FairQueue<Waiter> queue_;
    size_t queued_bytes_ = 0;
    Instant last_arrival_{};
    /// The oldest first.
    std::list<Run> runs_;
    std::unordered_map<const void*, std::list<Run>::iterator> run_of_;
    /// Those that have not resumed yet, in order.
    std::deque<Waiter*> admitted_;
    size_t admitted_bytes_ = 0;
    /// What has skipped the queue since group `skipped_after_` became durable.
    size_t skipped_bytes_ = 0;
    uint64_t skipped_after_ = 0;
    bool is_admitting_ = false;
    Event all_resumed_;
    Event gathered_;
};

}  // namespace ottla::storage
