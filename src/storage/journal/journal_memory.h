// SPDX-License-Identifier: Apache-2.0
// Journal chunks in memory: where appended batches live until they are in segment files, and longer
// while there is room - the hot tail that readers are served from.
//
//   chunk   | group header | entries ... | pad | group header | entries ... |    4 KiB aligned
//             `-------- one journal group -------'
//
// The layout is that of the file, so a group without direct writes is written from where it was built.
// Invariants: bytes
// of a batch do not change once append returned; a chunk is given up only when all its groups are
// synced and all their file effects are done, oldest first; a chunk larger than usual holds one
// oversized batch.
// pure
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/types.h"
#include "storage/journal/journal_format.h"

namespace ottla::storage {

struct Chunk;

/// How far a log had come when the group was sealed.
struct GroupMark {
    uint64_t instance = 0;
    Offset end{0};
    /// Of its batches in the group.
    size_t bytes = 0;
};

inline void lower_marks(std::vector<GroupMark>& marks, uint64_t instance, Offset end) {
    for (GroupMark& mark : marks) {
        if (mark.instance == instance) mark.end = std::min(mark.end, end);
    }
}

struct JournalGroup {
    uint64_t sequence = 0;
    uint64_t file_sequence = 0;
    uint64_t file_position = 0;
    /// A section is a run of groups that a replay can read without older ones. Each file begins one, and so does each
    /// pass of the eraser.
    uint64_t section = 0;
    uint64_t oldest_needed = 0;  ///< as its header says, once it is being written
    Chunk* chunk = nullptr;
    size_t begin = 0;    ///< in the chunk
    size_t end = 0;      ///< where the next entry goes; whole blocks once sealed
    size_t padding = 0;  ///< in front of `end`, once sealed
    /// Appends and other file effects of this group that are not done yet.
    uint32_t pending_effects = 0;
    /// Of its appends that count against the reserve (JournalShare).
    size_t reserve_bytes = 0;
    /// It has records that a follower fetched.
    bool has_replicated = false;
    /// A task may wait for its own commit.
    bool is_urgent = false;
    /// It has batches of logs with that durability.
    bool has_relaxed = false;
    bool has_synced = false;
    /// Some of its entries were sent to a shared commit (early_copy.h).
    bool is_shared = false;
    bool has_local_start = false;
    /// One of its entries removes records from a log.
    bool has_removal = false;
    bool sealed = false;
    bool durable = false;
    std::vector<GroupMark> marks;

    [[nodiscard]] size_t entry_bytes() const { return end - padding - begin - kGroupHeaderBytes; }
    [[nodiscard]] bool is_done() const { return durable && pending_effects == 0; }
};

struct Chunk {
    BlockRef block;
    size_t capacity = 0;
    size_t used = 0;  ///< behind the last sealed group
    Instant begun{};
    std::vector<std::unique_ptr<JournalGroup>> groups;

    [[nodiscard]] bool is_done() const {
        for (const auto& group : groups) {
            if (!group->is_done()) return false;
        }
        return true;
    }
};

}  // namespace ottla::storage
