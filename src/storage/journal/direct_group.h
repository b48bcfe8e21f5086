// SPDX-License-Identifier: Apache-2.0
// A journal group whose large runs of batches go straight to their segments (docs/adr/0107): what the journal
// needs from whoever writes them, and what remains of the group for the journal file.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "ottla/result.h"
#include "ottla/task.h"
#include "storage/journal/journal_memory.h"

namespace ottla::storage {

/// One log's direct write: from the end of its segment file to the end of its batches in the group.
struct DirectRun {
    uint64_t instance = 0;
    uint32_t written_from = 0;
    uint32_t written_to = 0;
    size_t batch_bytes = 0;
};

/// One group at a time: `begin`, and if that gave any runs, `write` and `finish`.
class DirectWrites {
public:
    /// `durable_section`: the section of the group before this one.
    /// Only logs with `min_run_bytes` in the group may be chosen, and none if that has no value.
    virtual std::vector<DirectRun> begin(const JournalGroup& group,
                                         uint64_t durable_section,
                                         std::optional<size_t> min_run_bytes) = 0;
    /// Writes and syncs the runs. After no_space the journal takes the batches itself;
    /// any other error is final.
    virtual Task<Status> write() = 0;
    /// `is_durable`: the runs and their journal entries are; else nothing of them counts.
    virtual void finish(bool is_durable) = 0;

protected:
    ~DirectWrites() = default;
};

/// Copies the entries of `payload` to `into`, with one direct entry in place of the appends of each run.
/// An intent entry of such a log is left out, since it counts batches that may be torn. Returns their size, which is less than that of `payload`.
size_t encode_with_direct_runs(std::span<const std::byte> payload,
                               std::span<const DirectRun> runs,
                               std::span<std::byte> into);

}  // namespace ottla::storage
