// SPDX-License-Identifier: Apache-2.0
// LogWriter: writes batches into a new partition folder in Kafka's format. The node builds the indexes at its first start.
// The caller syncs the file system.
//
// Invariant: all segments but the last are durable and whole, with their leader epochs, so that a download can resume.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/growing_buffer.h"
#include "ottla/file.h"
#include "storage/segment/leader_epochs.h"

namespace ottla::app::restore {

class LogWriter {
public:
    LogWriter(FileSystem& files, std::string folder) : files_(files), folder_(std::move(folder)) {}

    /// Keeps the whole segments that an interrupted restore of the same plan has left in the folder.
    Task<Status> resume();
    /// Begins a new segment, unless the log has no batch.
    Task<Status> close_segment();
    /// For offsets that are not written here. Epochs that do not rise are ignored.
    void note_epoch(LeaderEpoch epoch, Offset start);
    /// Whole batches with rising offsets. Errors: corrupt, and those of the files.
    Task<Status> append(Buffer batches);
    /// A log without batches begins at `start`. Returns the log end.
    Task<Result<Offset>> finish(Offset start);
    /// Nothing before the first batch.
    [[nodiscard]] std::optional<Offset> end() const { return end_; }

private:
    Task<Status> roll(Offset base);
    Task<Status> flush();
    [[nodiscard]] std::string epoch_file() const;

    FileSystem& files_;
    const std::string folder_;
    storage::LeaderEpochs epochs_;
    std::unique_ptr<File> segment_;
    Offset base_;
    uint64_t position_ = 0;
    bool has_closed_segments_ = false;
    GrowingBuffer unwritten_;
    std::optional<Offset> end_;
};

}  // namespace ottla::app::restore
