// SPDX-License-Identifier: Apache-2.0
// CommitSharer: hands a journal's new entries to the SharedWriter of its directory, while the shards would otherwise
// use up a slow device's operations on small commits (docs/adr/0230). The journal's own commit follows much later.
//
// Invariants: a piece is acknowledged only when all entries before it are durable, here or in the journal. A group
// with a shared piece has no direct writes. No piece is sent before a durable group has kSharedJournalVersion, which
// tells a replay that it needs the file.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ottla/sync.h"
#include "storage/journal/journal_memory.h"
#include "storage/journal/pending_format.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class SharedWriters;

class CommitSharer {
public:
    class Source {
    public:
        /// The groups that are not durable, in order.
        [[nodiscard]] virtual const std::deque<JournalGroup*>& uncommitted() const = 0;
        [[nodiscard]] virtual bool has_spare_space() const = 0;
        virtual void entries_synced(std::span<const GroupMark> marks) = 0;
        /// The groups up to this one have to be committed without delay.
        virtual void hurry(uint64_t group) = 0;

    protected:
        ~Source() = default;
    };

    CommitSharer(Runtime& runtime,
                 SharedWriters& writers,
                 std::string directory,
                 uint64_t journal_id,
                 const StorageSettings& settings,
                 Source& source);

    /// A request waits for `bytes` that were appended to `group`. False if that needs the group's own commit.
    [[nodiscard]] bool request(const JournalGroup& group, size_t bytes, Duration latency);
    void note_commit(const JournalGroup& group);
    /// As Journal::lower_marks.
    void lower_marks(uint64_t instance, Offset end);
    /// The file exists.
    [[nodiscard]] bool is_open() const { return is_open_; }
    /// Waits for the pieces on their way.
    Task<> stop();

private:
    struct SentPiece {
        std::vector<GroupMark> marks;
        std::optional<bool> is_durable{};
    };

    void measure(size_t bytes, Duration latency);
    Task<> run();
    void send_new_entries();
    Task<> send(PendingHeader header, Buffer entries, std::shared_ptr<SentPiece> piece);
    Task<> release(uint64_t group);

    Runtime& runtime_;
    SharedWriters& writers_;
    const std::string directory_;
    const StorageSettings& settings_;
    Source& source_;

    Instant measured_since_{};
    size_t measured_appends_ = 0;
    size_t measured_bytes_ = 0;
    bool is_worthwhile_ = false;

    Instant open_at_{};
    bool is_open_ = false;
    uint64_t newest_requested_ = 0;
    /// Groups up to this one are not shared, or not any more.
    uint64_t skipped_group_ = UINT64_MAX;
    /// Of the next piece.
    PendingHeader next_;
    std::deque<std::shared_ptr<SentPiece>> sent_;
    Event changed_;
    Gate gate_;
};

}  // namespace ottla::storage
