// SPDX-License-Identifier: Apache-2.0
// EarlyCopy: copies a journal's new entries to a second file, in pieces (pending_format.h). They can then be
// acknowledged ahead of their own commit, and a replay continues the journal with them. A journal has two:
//
//   target                           serves                        a copy survives   copies
//   PendingFile (pending_file.h)     relaxed logs                  kill -9           every group, one piece at a time
//   SharedCommits (shared_writer.h)  small appends, slow device    a power cut       only a group that is not being committed
//
// Invariants:
//  - Pieces follow each other without a gap, except that durable groups are left out. They are acknowledged in that order.
//  - The target is opened only after the journal's first commit. Until then, the file may belong to the replay of the last run.
//  - No piece is written before a durable group has the journal version that tells a replay about the target.
//  - No failure here is an error: without a copy, an acknowledgement waits for its commit.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "ottla/sync.h"
#include "storage/journal/copy_target.h"
#include "storage/journal/journal_memory.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class EarlyCopy {
public:
    /// The journal.
    class Source {
    public:
        /// The groups that are not durable, in order.
        [[nodiscard]] virtual const std::deque<JournalGroup*>& uncommitted() const = 0;
        [[nodiscard]] virtual bool has_spare_space() const = 0;
        /// The copy has the logs up to these marks.
        virtual void entries_copied(std::span<const GroupMark> marks, bool is_synced) = 0;
        /// The groups up to this one have to be committed without delay.
        virtual void hurry(uint64_t group) = 0;

    protected:
        ~Source() = default;
    };

    EarlyCopy(Runtime& runtime,
              const StorageSettings& settings,
              uint64_t journal_id,
              Source& source,
              CopyTarget& target);

    /// Requests a copy of everything up to the present end of the open `group`. The entries are read in a later step.
    /// False means that they may have to wait for the group's commit.
    [[nodiscard]] bool request(const JournalGroup& group);
    void note_durable(uint64_t group);
    /// As Journal::lower_marks.
    void lower_marks(uint64_t instance, Offset end);
    /// From here on, every group header needs the target's journal version.
    [[nodiscard]] bool is_announced() const { return skipped_group_.has_value(); }
    /// Waits for the pieces that are being written.
    Task<> stop();

private:
    struct Piece {
        /// The marks that have moved since the previous piece.
        std::vector<GroupMark> marks;
        /// It has no value while the piece is being written.
        std::optional<bool> is_copied{};
    };

    Task<> run();
    /// Moves `next_` to the next entries that are requested and may be copied. Returns their group, or null.
    JournalGroup* seek();
    void send(JournalGroup& group);
    Task<> write(PendingHeader header, Buffer entries, std::shared_ptr<Piece> piece);

    Runtime& runtime_;
    const StorageSettings& settings_;
    Source& source_;
    CopyTarget& target_;

    /// The earliest time for the next attempt to open the target.
    Instant open_at_{};
    bool is_open_ = false;
    uint64_t requested_group_ = 0;
    size_t requested_bytes_ = 0;
    /// The groups up to this one are not copied, or not any further.
    std::optional<uint64_t> skipped_group_;
    /// The header of the next piece, and the marks of its group as far as they were sent.
    PendingHeader next_;
    std::vector<GroupMark> sent_marks_;
    /// The pieces that are not acknowledged, in order.
    std::deque<std::shared_ptr<Piece>> sent_;
    uint64_t durable_group_ = 0;
    /// The durable group that the target was last told about.
    uint64_t released_group_ = 0;
    Event changed_;
    Gate gate_;
};

}  // namespace ottla::storage
