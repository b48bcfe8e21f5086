// SPDX-License-Identifier: Apache-2.0
// PosixFileSystem: one shard's FileSystem. Names are handled on the bulk threads; an open file's lane
// decides where its own operations run (a journal file: the ring and the threads of its shard).
//
// Locks are fcntl's, so that a Kafka broker and we exclude each other. Such a lock belongs to the
// process and is lost when ANY descriptor of the file is closed; hence LockTable, which knows what this
// process holds by (device, inode) and refuses a second lock without opening the file. Nobody may
// open a held lock file through `open`.
#pragma once

#include <sys/types.h>

#include <memory>
#include <utility>

#include "base/sendfile_stats.h"
#include "io/block_pool.h"
#include "io/options.h"
#include "io/posix_file.h"

namespace ottla::io {

class PosixFileSystem final : public FileSystem, public SendfileStats, public OpOwner {
public:
    PosixFileSystem(IoThreads& threads,
                    IoHome& home,
                    std::shared_ptr<ProcessFiles> process,
                    FileSystemOptions options);
    void start(FileSystemOp& op) override;
    BlockRef read_block(size_t bytes) override;
    BlockRef write_block(size_t bytes) override;
    void cancel(Op& op) noexcept override;
    SendfileUsage sendfile_usage() const override { return process_->mapped().usage(); }
    /// The call itself, on an I/O thread.
    Status perform(FileSystemOp& op);
    /// For OpJob.
    void submit(FileSystemOp& op);
    [[nodiscard]] ProcessFiles& process() const { return *process_; }

private:
    Status open(FileSystemOp& op);
    Status lock(FileSystemOp& op);

    IoThreads& threads_;
    IoHome& home_;
    std::shared_ptr<ProcessFiles> process_;
    BlockPool::Handle read_blocks_;
    BlockPool::Handle write_blocks_;
    bool may_create_ring_;
    const bool reads_yield_;
    const bool uses_huge_pages_;
    /// Made with the first journal file, so that tools have none.
    std::unique_ptr<WriteRing> ring_;
};

}  // namespace ottla::io
