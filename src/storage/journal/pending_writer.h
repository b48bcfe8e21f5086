// SPDX-License-Identifier: Apache-2.0
// PendingWriter: copies the journal's uncommitted entries to the pending file (pending_format.h), as far as a log with
// relaxed durability has any. They then survive the process, and can be acknowledged while the commit is still to come.
//
// Invariants: entries are copied in order, and only those of durable groups are left out. A piece is overwritten only
// once the group after its own is durable, because replay may need it for a torn direct write of the newest group. No
// failure here is an error: without a copy, an acknowledgement waits for its commit.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ottla/file.h"
#include "ottla/sync.h"
#include "storage/journal/journal_memory.h"
#include "storage/journal/pending_format.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class PendingWriter {
public:
    class Source {
    public:
        /// The groups that are not durable, in order.
        [[nodiscard]] virtual const std::deque<JournalGroup*>& uncommitted() const = 0;
        [[nodiscard]] virtual bool has_spare_space() const = 0;
        virtual void entries_written(std::span<const GroupMark> marks) = 0;
        /// The groups up to this one have to be committed without delay.
        virtual void hurry(uint64_t group) = 0;

    protected:
        ~Source() = default;
    };

    PendingWriter(Runtime& runtime,
                  FileSystem& files,
                  std::string path,
                  uint64_t journal_id,
                  const StorageSettings& settings,
                  Source& source);

    /// Everything up to the present end of `group` should be copied.
    void request(const JournalGroup& group);
    /// A group has become durable.
    void note_commit() { changed_.notify_all(); }
    /// As Journal::lower_marks.
    void lower_marks(uint64_t instance, Offset end);
    /// From the first request on. Nothing is copied before the group of that request is durable, so it can carry a
    /// journal version that releases without a pending file refuse.
    [[nodiscard]] bool is_started() const { return is_started_; }
    /// Requested entries need not wait for their commit.
    [[nodiscard]] bool is_keeping_up() const { return file_ != nullptr && !is_blocked_; }
    /// Waits for the write in progress.
    Task<> stop();
    /// After `stop`.
    Task<Status> remove();

private:
    /// Where the first piece of a group lies. Positions only rise, and count modulo the size of the file.
    struct GroupStart {
        uint64_t group = 0;
        uint64_t position = 0;
    };

    Task<> run();
    Task<> open();
    /// Moves `next_` to the next entries that are requested. Null if there are none.
    const JournalGroup* seek();
    std::optional<uint64_t> allocate(size_t bytes);
    /// False if the group has to do without a copy for now.
    Task<bool> copy(const JournalGroup& group);

    Runtime& runtime_;
    FileSystem& files_;
    const std::string path_;
    const StorageSettings& settings_;
    Source& source_;
    const uint64_t file_bytes_;
    std::unique_ptr<File> file_;
    Buffer zeros_;
    /// Of the next piece.
    PendingHeader next_;
    uint64_t requested_group_ = 0;
    size_t requested_bytes_ = 0;
    /// No more is copied up to this group.
    uint64_t skipped_group_ = 0;
    Instant open_at_{};
    std::deque<GroupStart> starts_;
    uint64_t end_ = 0;
    /// Of the piece that is being written.
    std::vector<GroupMark> marks_;
    bool is_started_ = false;
    bool is_blocked_ = false;
    Event changed_;
    Gate gate_;
};

}  // namespace ottla::storage
