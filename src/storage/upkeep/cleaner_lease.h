// SPDX-License-Identifier: Apache-2.0
// CleanerLease: one cleaner's side of the CleanerPool: its reserved memory, its loan, and its pauses.
//
// A disk that hangs or is full must not keep the buffer from the other directories. So a loan is revoked when its
// cleaning makes no progress for the stall timeout, and when the directory fails or closes. The map is freed at once,
// and the cleaning ends when it resumes. The timeout doubles each time, so a disk that is only slow gets through.
//
// Invariant: memory is freed before it is returned to the pool.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "storage/disk/directory_context.h"
#include "storage/upkeep/cleaner_pool.h"
#include "storage/upkeep/offset_map.h"

namespace ottla::storage {

class CleanerLease {
public:
    /// `cleaners`: of the node. `wake` is notified when a request is granted, and ends pauses.
    CleanerLease(DirectoryContext& directory, CleanerPool& pool, uint64_t cleaners, Event& wake);

    /// Revokes loans, until the directory closes or fails.
    Task<> watch();

    [[nodiscard]] size_t reserved_bytes() const;
    [[nodiscard]] bool has_loan() const { return loan_ > 0; }
    [[nodiscard]] bool is_waiting() const { return is_waiting_; }
    /// A larger loan is not to be had by waiting.
    [[nodiscard]] bool has_everything() const;
    /// Queues for a loan in the background.
    void request(size_t bytes);

    /// From here until `release`, the loan is for this map.
    void attach(std::shared_ptr<OffsetMap> map);
    /// Raises the limit of the map, if that is possible without waiting.
    Task<bool> grow();
    /// Returns what the map does not use.
    Task<> trim();
    Task<> release();

    /// Notes progress, and pauses as log.cleaner.io.max.bytes.per.second demands.
    Task<> pace(size_t bytes);

private:
    Task<> wait_for_loan(size_t bytes);
    Task<> change_loan(CleanerPool::Change change, size_t bytes);
    Task<> revoke();

    DirectoryContext& directory_;
    CleanerPool& pool_;
    const uint64_t cleaners_;
    const std::string name_;
    Event& wake_;
    Event borrowed_;
    std::shared_ptr<OffsetMap> map_;
    size_t loan_ = 0;
    bool is_waiting_ = false;
    /// Calls to the pool. Only the result of the last one counts.
    uint64_t calls_ = 0;
    /// In the future during a pause.
    Instant progress_at_;
    /// Revocations since a loan was last returned in time.
    uint32_t stalls_ = 0;
};

}  // namespace ottla::storage
