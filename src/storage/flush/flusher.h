// SPDX-License-Identifier: Apache-2.0
// Flusher: when which log of one shard's directory brings its batches from journal memory into its
// segment files. How is up to the log (log_lane.h).
//
// A log whose group became durable waits flush_delay for more bytes, or
// until it has a whole piece; then one of a few workers runs its lane. When memory or the journal
// runs short nobody waits. Shortly before that, logs are flushed in step with the journal, so that
// commits never queue behind the flushes of all logs at once. Invariant: a log is at most once in each queue. It stops at the first
// error of the disk, which is the directory's end; a full disk only stalls the log
// (directory_space.h).
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "ottla/sync.h"
#include "storage/disk/log_registry.h"
#include "storage/flush/checkpoint_queue.h"
#include "storage/flush/log_files.h"

namespace ottla::storage {

class Flusher {
public:
    Flusher(DirectoryContext& home,
            const LogRegistry<LogFiles>& logs,
            CheckpointQueue& checkpoints);

    void start();
    /// Who sleeps until a flush is due looks again.
    void wake() { work_.notify_all(); }

    /// The lane of `log` has work.
    void note_work(LogFiles& log);
    /// The log does not wait for more bytes, and its DirectSegment is maintained afterwards.
    void flush_soon(LogFiles& log);
    /// A group of that size has become durable.
    void note_commit(size_t bytes);
    /// An append found no room: nobody waits for more bytes until something was flushed.
    void press();
    /// Flushes and checkpoints are behind.
    [[nodiscard]] bool is_pressed() const;
    /// Everything that the log's lane has to do, now.
    Task<Status> flush_now(uint64_t instance) { return flush_log({instance, Depth::forced}); }
    /// Logs that met a full disk are tried again.
    void retry_stalled();
    /// The log was flushed, or is gone.
    void end_stall(LogFiles& log);

private:
    struct Queued {
        uint64_t instance = 0;
        Instant due;
    };
    /// How much of a log's bytes is flushed.
    enum class Depth : uint8_t {
        forced,  ///< everything, also what a direct write would take
        everything,
        pieces,  ///< what is whole pieces
    };
    struct Turn {
        uint64_t instance = 0;
        Depth depth = Depth::everything;
    };

    Task<> run();
    [[nodiscard]] Instant next_due_time() const;
    [[nodiscard]] uint64_t round_bytes() const;
    [[nodiscard]] std::optional<Turn> next_turn();
    Task<Status> flush_log(Turn turn);
    [[nodiscard]] bool yields_to_direct_write(LogFiles& log) const;
    void stall(LogFiles& log, const Error& why);

    DirectoryContext& home_;
    const LogRegistry<LogFiles>& logs_;
    CheckpointQueue& checkpoints_;
    std::vector<uint64_t> stalled_;
    std::deque<Queued> queue_;
    std::deque<uint64_t> ready_;
    /// Committed bytes times queued logs. Each `round_bytes()` of it lets one log go before it is due.
    uint64_t credit_ = 0;
    /// Equally busy logs have a whole piece at the same moment. Commits pay this off, and so space their flushes.
    size_t piece_debt_ = 0;
    bool pressed_ = false;
    Event work_;
};

}  // namespace ottla::storage
