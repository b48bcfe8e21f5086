// SPDX-License-Identifier: Apache-2.0
// LogInstance: one log in one directory. It joins the state, the writers of the files and the reader, and tells the
// observers. A Log (log.h) has one instance at a time, and gets another when it moves to another directory.
//
// A task that needs both takes `shape` before the lane.
#pragma once

#include "storage/disk/journal_admission.h"
#include "storage/disk/log_registry.h"
#include "storage/flush/checkpoint_queue.h"
#include "storage/flush/flusher.h"
#include "storage/flush/log_files.h"
#include "storage/log/log_indexes.h"
#include "storage/log/log_observer.h"
#include "storage/read/log_reader.h"
#include "storage/read/log_view.h"

namespace ottla::storage {

class LogInstance;

/// What a directory provides for its logs.
class LogHost {
public:
    virtual DirectoryContext& context() = 0;
    virtual DirectorySpace& space() = 0;
    virtual JournalAdmission& admission() = 0;
    virtual ReadCaches& read_caches() = 0;
    virtual CheckpointQueue& checkpoints() = 0;
    virtual DirectSegment::Listener& direct_writer() = 0;
    [[nodiscard]] virtual const Flusher& flusher() const = 0;
    [[nodiscard]] virtual const LogRegistry<LogInstance>& logs() const = 0;
    /// The deletion of the log is durable.
    virtual void remove(LogInstance& log) = 0;

protected:
    ~LogHost() = default;
};

class LogInstance final : private LogStateListener {
public:
    LogInstance(LogIdentity identity, const LogConfig& config, LogHost& host);

    [[nodiscard]] LogHost& host() const { return host_; }
    [[nodiscard]] DirectoryContext& directory() const { return state_.directory(); }
    [[nodiscard]] auto& state(this auto& self) { return self.state_; }
    [[nodiscard]] const LogView& view() const { return view_; }
    [[nodiscard]] LogFiles& files() { return files_; }
    [[nodiscard]] LogIndexes& indexes() { return indexes_; }
    [[nodiscard]] LogReader& reader() { return reader_; }
    /// Every task that waits inside the log holds a pass, for which a deletion waits.
    [[nodiscard]] Gate& users() { return users_; }
    /// A lock for truncations, swaps of segments, and the end of a move.
    [[nodiscard]] Budget& shape() { return shape_; }

    void set_owner(Log& owner) { owner_ = &owner; }
    void observe(LogObserver* observer) { observer_ = observer; }
    [[nodiscard]] LogObserver* observer() const { return observer_; }
    /// The move that copies this log, or null.
    void set_move(LogStateListener* move);
    void report_failure(const Error& why) const;
    void report_stall(const Error& why) const;

private:
    void on_durable(Offset end) override;
    void on_start_moved() override;
    void on_truncated(Offset end) override;

    LogHost& host_;
    Log* owner_ = nullptr;
    LogObserver* observer_ = nullptr;
    LogStateListener* move_ = nullptr;
    Gate users_;
    Budget shape_;
    LogState state_;
    LogView view_;
    LogFiles files_;
    LogIndexes indexes_;
    LogReader reader_;
};

}  // namespace ottla::storage
