// SPDX-License-Identifier: Apache-2.0
// CloneGuard: keeps a broker that runs from a copy of a live broker's disks from harming their store.
// Both are the same cluster to Ownership. This does the requests of a RollCall, on the first shard.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "remote/backup/backup_store.h"
#include "remote/backup/roll_call.h"
#include "shard/services.h"

namespace ottla::backup {

class CloneGuard {
public:
    CloneGuard(const broker::Services& services, remote::BackupStore& store);

    /// The next one must be at least `interval` later. `is_woken`: a process or a restore may have left a mark.
    Task<> run_round(uint32_t generation, std::chrono::milliseconds interval, bool is_woken);
    /// would_block: that is not known yet.
    [[nodiscard]] Status may_write() const;
    [[nodiscard]] bool may_delete() const;
    /// Of the first of two processes. The second one's is the error of `may_write`.
    [[nodiscard]] std::optional<std::string> problem() const;

private:
    using Standing = remote::RollCall::Standing;

    Task<Result<std::vector<remote::ProcessMark>>> read_marks(std::string folder);
    Task<Status> respond_to_calls(std::string folder);
    Task<Status> call_roll(std::string folder, std::chrono::milliseconds interval);

    const broker::Services& services_;
    remote::BackupStore& store_;
    remote::RollCall roll_;
    Status last_round_;
    bool owes_wake_up_ = false;
    /// Of a process that is alone, and is not woken.
    Instant next_listing_;
};

}  // namespace ottla::backup
