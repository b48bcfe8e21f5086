// SPDX-License-Identifier: Apache-2.0
// LogCleaner: compaction of the logs of one directory of a shard (KIP-58, 354, 534).
//
// One log at a time (cleaning.h), the dirtiest that is due (cleaning_plan.h). A log whose keys need more of the dedupe
// buffer than is free is deferred until the pool grants a loan (cleaner_pool.h). Meanwhile the cleaner goes on with logs
// that fit into its reserved memory. A cleaning that fails is reported and retried with backoff.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "ottla/sync.h"
#include "ottla/task.h"
#include "storage/log/log_instance.h"

namespace ottla::storage {

class CleanerLease;
class CleanerPool;

class LogCleaner {
public:
    /// `cleaners`: how many share the pool.
    LogCleaner(LogHost& host, CleanerPool& pool, uint64_t cleaners);
    ~LogCleaner();

    /// Until the directory closes or fails.
    Task<> run();
    /// Tries the dirtiest log that is due; false if there is none.
    Task<bool> clean_dirtiest();
    /// Its settings are others: a long rest of the old ones ends.
    void settings_changed() { changed_.notify_all(); }
    /// Segments rewritten since the start.
    [[nodiscard]] uint64_t swaps() const { return swaps_; }
    /// Why the last compaction of that log failed, while it waits for a retry.
    [[nodiscard]] std::optional<Error> failure_of(uint64_t instance) const;

private:
    struct Retry {
        Instant at;
        std::optional<Error> error;
        /// In a row; an aborted cleaning does not count.
        uint32_t failures = 0;
    };

    Task<> find_due_logs();
    void note_outcome(LogInstance& log, const Status& outcome);
    void forget_retry(uint64_t instance);
    Task<> clean(uint64_t instance, bool has_waited);
    /// For the first deferred log.
    void request_loan();
    uint64_t take_deferred();

    DirectoryContext& home_;
    const LogRegistry<LogInstance>& logs_;
    Event changed_;
    const std::unique_ptr<CleanerLease> lease_;
    uint64_t swaps_ = 0;
    /// The logs that were due at the last scan and have not been tried yet, the dirtiest last.
    std::vector<uint64_t> due_;
    /// The logs that wait for a loan, in order and as a set.
    std::deque<uint64_t> deferred_;
    std::set<uint64_t> is_deferred_;
    std::map<uint64_t, Retry> retries_;
};

}  // namespace ottla::storage
