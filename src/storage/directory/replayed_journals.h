// SPDX-License-Identifier: Apache-2.0
// The journals of a directory's previous run: whether they are whole before the replay, and their removal after it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "ottla/ports.h"
#include "storage/directory/guard.h"
#include "storage/directory/known_logs.h"

namespace ottla::storage {

struct FoundJournals;

/// corrupt: a journal and its catalogue do not meet, so acknowledged records may be missing.
Status check_journals(const FoundJournals& found, const KnownLogs& known, const Guard& guard);

class ReplayedJournals {
public:
    ReplayedJournals() = default;
    explicit ReplayedJournals(const FoundJournals& found);

    [[nodiscard]] const std::map<ShardIndex, uint64_t>& ids() const { return ids_; }
    /// What they told is durable elsewhere. It can be called again after an error.
    Task<Status> retire(Runtime& runtime, DirectorySync& syncs, Guard guard);

private:
    std::map<ShardIndex, uint64_t> ids_;
    /// Their files, and those of journals that were retired before.
    std::vector<std::string> paths_;
};

}  // namespace ottla::storage
