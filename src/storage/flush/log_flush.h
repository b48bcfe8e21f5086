// SPDX-License-Identifier: Apache-2.0
// LogFlush: writes the batches of one log from journal memory to their segment files, as FlushState plans it.
//
// Large flushes bypass the page cache (StorageSettings::direct_flush), so that they cost no copy, evict nothing and wait
// for no write-back. Small ones are buffered, as are all on a file system without direct I/O.
#pragma once

#include <memory>
#include <utility>

#include "storage/segment/open_files.h"
#include "storage/state/log_state.h"

namespace ottla::storage {

class LogFlush {
public:
    explicit LogFlush(LogState& log) : log_(log) {}

    /// One write. The caller holds the lane, and FlushState::has_work is true.
    Task<Status> flush_piece();
    void close_direct_file() { direct_.reset(); }

private:
    /// It is one of the open files, and never a dirty one: the segment's own is, until the next
    /// sync.
    struct DirectFile {
        DirectFile(std::shared_ptr<Segment> whose, OpenFiles& among)
            : segment(std::move(whose)), file(&among) {}

        const std::shared_ptr<Segment> segment;
        KeptFile file;
    };

    Task<Status> write_run(std::shared_ptr<Segment> segment, FlushRun run, Chain bytes);
    Task<Status> reserve(std::shared_ptr<Segment> segment);
    /// Null where there are no direct files.
    Task<Result<std::shared_ptr<File>>> direct_file_of(std::shared_ptr<Segment> segment);

    LogState& log_;
    std::unique_ptr<DirectFile> direct_;
};

}  // namespace ottla::storage
