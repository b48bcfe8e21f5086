// SPDX-License-Identifier: Apache-2.0
// FileSink: the audit log as a file. A full one is renamed to PATH.N, N counting up with 10 digits,
// and the oldest of those are deleted; the chain runs on through all of them.
//
// Each write is synced before the next begins, so a crash can damage only the last kMaxWriteBytes.
// `open` cuts such a write back to its last whole line and reports how much that was.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "audit/sink.h"
#include "ottla/file.h"

namespace ottla::audit {

struct FileOptions {
    std::string path;
    uint64_t rotate_bytes = 0;
    /// Rotated files that are kept, at least one.
    size_t kept = 1;
};

/// The paths of the rotated files of `path`, oldest first.
Task<Result<std::vector<std::string>>> rotated_files(FileSystem& files, std::string path);

class FileSink final : public Sink {
public:
    FileSink(FileSystem& files, FileOptions options)
        : files_(files), options_(std::move(options)) {}

    Task<Result<Resumed>> open() override;
    Task<Status> flush() override;
    Task<Status> close() override { return flush(); }

private:
    Task<Status> open_current();
    Task<Result<Link>> head_of_rotated();
    Task<Status> rotate();
    Task<Status> check_in_place();

    FileSystem& files_;
    const FileOptions options_;
    std::unique_ptr<File> file_;  // null between a rotation and the next write
    uint64_t size_ = 0;
};

}  // namespace ottla::audit
