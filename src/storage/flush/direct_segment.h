// SPDX-License-Identifier: Apache-2.0
// DirectSegment: the active segment of one log while journal groups write to it directly (direct_writer.h).
// "Direct" means past the journal. Like every other write of a segment, these go through the page cache.
//
// Invariants, for every direct write:
//  - The names of the segment and of its folder are durable, since replay has no bytes to make them again from.
//  - The journal section of the previous group has announced direct writes for this log. Replay always reads that
//    section, so it knows where the log ends even if the write happened and its own group is torn.
//
// A busy log reserves room ahead of its writes, because a write that extends a file is slower. That room is given
// back soon after the writes stop, and the descriptor some time later.
#pragma once

#include <cstdint>
#include <memory>

#include "storage/journal/journal_memory.h"
#include "storage/segment/segment.h"
#include "storage/state/flush_state.h"
#include "storage/state/log_state.h"

namespace ottla::storage {

class DirectSegment {
public:
    class Listener {
    public:
        virtual void note_opened(uint64_t instance, DirectSegment& segment) = 0;

    protected:
        ~Listener() = default;
    };

    DirectSegment(LogState& log, Listener& listener) : log_(log), listener_(listener) {}

    /// The active segment is open for direct writes.
    [[nodiscard]] bool is_ready() const;
    [[nodiscard]] bool is_open() const { return open_ != nullptr; }
    /// Notes that a group had enough bytes for a direct write. True if the previous one was recent.
    bool note_large_group();
    /// The next `maintain` opens the active segment.
    void request() { is_requested_ = true; }
    /// That was requested, and needs no further flush.
    [[nodiscard]] bool can_open() const;
    /// Whether a direct write of the last large group could cover all that is not flushed.
    void note_covers_backlog(bool covers) { covers_backlog_ = covers; }
    /// Another such group is likely to come soon.
    [[nodiscard]] bool expects_write() const;
    /// The log should be flushed completely, followed by `maintain`.
    [[nodiscard]] bool needs_maintenance() const;

    [[nodiscard]] bool is_announced(const JournalGroup& group, uint64_t durable_section) const;
    /// Adds an intent entry, unless that section of the journal or a later one has one.
    void announce(uint64_t section);
    /// `group` is durable with a direct entry of this log.
    void note_written(const JournalGroup& group);

    // The caller holds the log's lane.
    /// Opens, trims or closes the segment, as is due. Any error is final.
    Task<Status> maintain();
    /// While is_ready. It stays open while a caller holds it.
    [[nodiscard]] std::shared_ptr<File> file() { return open_->file.use(); }
    /// Writes and syncs `bytes` of `run`.
    Task<Status> write(std::shared_ptr<File> file, FlushRun run, Chain bytes);

private:
    struct Open {
        Open(std::shared_ptr<Segment> active, OpenFiles& among)
            : segment(std::move(active)), file(&among) {}

        const std::shared_ptr<Segment> segment;
        KeptFile file;
        uint64_t announced_section = 0;
        uint64_t announced_group = 0;
        /// Written since the file was last trimmed.
        uint64_t burst_bytes = 0;
    };

    [[nodiscard]] bool is_idle_for(int flush_delays) const;
    [[nodiscard]] bool should_trim() const;
    [[nodiscard]] bool should_close() const;
    Task<Status> open();
    Task<Status> reserve_for(FlushRun run, std::shared_ptr<File> file);

    LogState& log_;
    Listener& listener_;
    std::unique_ptr<Open> open_;
    Instant large_group_at_ = kNever;
    bool is_requested_ = false;
    bool covers_backlog_ = false;
    bool can_reserve_ = true;
};

}  // namespace ottla::storage
