// SPDX-License-Identifier: Apache-2.0
// JournalAdmission: the queue in front of one journal (docs/adr/0190). Producers, followers and moves wait here, in
// FairQueue order, for as long as the planner (journal/commit_planner.h) says. Coordinators and transaction markers
// do not pass through it.
//
// Invariants: the waiters of one account are admitted in the order in which they came. They may resume in any order, so a
// caller with several waiters keeps the order itself. A waiter's bytes count from its admission until it resumes, when it
// should append without waiting for anything else. No append waits here for a journal that is offline or has stalled:
// errors and timeouts are those of the append.
#pragma once

#include <cstddef>
#include <list>
#include <unordered_map>

#include "base/fair_queue.h"
#include "ottla/sync.h"
#include "storage/journal/admission_plan.h"

namespace ottla::storage {

class DirectoryContext;
class DirectorySpace;

class JournalAdmission {
public:
    JournalAdmission(DirectoryContext& directory, DirectorySpace& space);

    /// Whether `bytes` may be appended at once.
    [[nodiscard]] bool try_enter(size_t bytes);
    /// `account` outlives the wait. `log` tells the logs apart, and is the same for all waiters of an account.
    Task<> wait(FairAccount& account, size_t bytes, const void* log = nullptr);

    /// The journal's state has changed, so the queue may move.
    void wake() { changed_.notify_all(); }
    /// A commit has ended.
    void note_commit();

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
        Event admitted;
        FairQueue<Waiter>::Position in_queue{};
        std::list<Run>::iterator run{};
        std::list<Waiter*>::iterator in_run{};
    };

    [[nodiscard]] const QueueState& state();
    /// Returns the next waiter of the same log, if there is one.
    Waiter* admit(Waiter& waiter);
    void carry_out(const AdmissionPlan& plan);
    Task<> admit_waiters();

    DirectoryContext& directory_;
    DirectorySpace& space_;
    FairQueue<Waiter> queue_;
    QueueState state_;
    /// The oldest first.
    std::list<Run> runs_;
    std::unordered_map<const void*, std::list<Run>::iterator> run_of_;
    bool is_admitting_ = false;
    bool is_gathering_ = false;
    Event all_resumed_;
    Event changed_;
};

}  // namespace ottla::storage
