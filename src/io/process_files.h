// SPDX-License-Identifier: Apache-2.0
// ProcessFiles: what the file systems of all shards share: the lock files that the process holds, its budgets
// of descriptors, and the way to tell every shard of a shortage (contract 10 of ottla/file.h).
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "io/io_threads.h"
#include "io/mapped_files.h"
#include "io/options.h"

namespace ottla::io {

/// A shard closes no file itself, because that can wait for the disk.
void close_on(IoQueue& queue, IoHome& completions, ChargedDescriptor descriptor);

class LockTable {
public:
    bool add(FileIdentity file) {
        const std::lock_guard lock(mutex_);
        return held_.insert(file).second;
    }
    void remove(FileIdentity file) {
        const std::lock_guard lock(mutex_);
        held_.erase(file);
    }
    [[nodiscard]] bool has(FileIdentity file) {
        const std::lock_guard lock(mutex_);
        return held_.contains(file);
    }

private:
    std::mutex mutex_;
    std::set<FileIdentity> held_;
};

class ProcessFiles {
public:
    /// Between two attempts of an operation that met a shortage.
    static constexpr Duration kRetryInterval = std::chrono::milliseconds(10);

    explicit ProcessFiles(const FileSystemOptions& options)
        : descriptors_(std::make_shared<DescriptorBudget>(options.max_open_files)),
          mapped_(std::make_shared<MappedFiles>(options.max_mapped_files)) {}

    [[nodiscard]] LockTable& locks() { return locks_; }
    [[nodiscard]] DescriptorBudget& descriptors() { return *descriptors_; }
    [[nodiscard]] MappedFiles& mapped() { return *mapped_; }

    /// Before the shards run.
    void subscribe(FileSystem& files, IoHome& completions) {
        shards_.emplace_back(&files, &completions);
    }
    /// From any shard. Reports at most once in kRetryInterval.
    void report_shortage(Instant now);

private:
    LockTable locks_;
    const std::shared_ptr<DescriptorBudget> descriptors_;
    const std::shared_ptr<MappedFiles> mapped_;
    std::vector<std::pair<FileSystem*, IoHome*>> shards_;
    std::mutex mutex_;
    Instant next_report_{};
};

}  // namespace ottla::io
