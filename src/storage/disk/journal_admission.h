// SPDX-License-Identifier: Apache-2.0
// JournalAdmission: the queue in front of one journal (docs/adr/0190). Producers, followers and moves append only while
// less than the commit window waits for the next commit, and otherwise wait here, in FairQueue order. Coordinators and
// transaction markers do not ask. Small batches skip the queue, up to a quarter of the window for each commit.
// While there are small writes, the queue moves only between two large commits, so that those get a short one in between.
//
// Invariants: the waiters of one account resume in the order in which they came. A waiter's bytes count from its admission
// until it resumes, when it has to append without waiting for anything else. Nobody waits here for a journal that is
// offline, or has made no progress for kStallTime: errors and timeouts are those of the append.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include <deque>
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
    /// `account` outlives the wait.
    Task<> wait(FairAccount& account, size_t bytes);

private:
    struct Waiter {
        size_t bytes;
        Event changed;
    };

    [[nodiscard]] bool is_stalled() const;
    void admit_first();
    void admit_next_commit();
    [[nodiscard]] Instant stalls_at() const;
    Task<> admit_waiters();

    DirectoryContext& directory_;
    DirectorySpace& space_;
    FairQueue<Waiter> queue_;
    /// Those that have not resumed yet, in order.
    std::deque<Waiter*> admitted_;
    size_t admitted_bytes_ = 0;
    /// What has skipped the queue since group `skipped_after_` became durable.
    size_t skipped_bytes_ = 0;
    uint64_t skipped_after_ = 0;
    bool is_admitting_ = false;
    Event all_resumed_;
};

}  // namespace ottla::storage
