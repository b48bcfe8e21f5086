// SPDX-License-Identifier: Apache-2.0
// PosixFile: an open file of one shard. Its operations run on the I/O threads of its lane, reads of
// all but journals on those for reading; several may run at once. The file goes away only after its operations came home, and its descriptor is closed
// on the bulk thread, because the last close of an unlinked file frees its blocks.
//
// Large aligned reads of a buffered file whose bytes are not all in the page cache go past it, through a
// descriptor that lives for the one read: a consumer that reads everything then neither evicts what others use
// nor has the kernel read ahead of it, which queues megabytes at the disk in front of the journal.
// While the device has commits, a large buffered write waits for its write-back (write_back.h).
// Direct writes of a journal that sync only themselves go through the shard's io_uring, if it has one and the file
// system honours RWF_DSYNC (file_system_traits.h). Those that extend the file do not: before Linux 6.1.64 and 6.7,
// ext4 did not sync the new size of such a write.
// Where fallocate is missing, `allocate` writes zeros from the end of a journal file on.
#pragma once


#include <atomic>
#include <optional>

#include "io/io_threads.h"
#include "io/page_cache.h"
#include "io/process_files.h"
#include "io/write_ring.h"
#include "ottla/file.h"

namespace ottla::io {

/// Completes the Op of a file when its call is done. A call that met a shortage is submitted again.
template <class Operation, class Doer>
class OpJob final : public IoJob {
public:
    OpJob(IoHome& home, Operation& op, Doer& doer)
        : IoJob(home), runtime_(home.loop()), op_(op), doer_(doer) {}
    void perform() override { status_ = doer_.perform(op_); }
    void come_home() override {
        if (status_ || status_.error().code != ErrorCode::would_block) return finish();
        op_.owner_word = 0;
        runtime_.spawn(retry(runtime_, op_, doer_));
    }
    void finish_cancelled() {
        status_ = fail(ErrorCode::cancelled);
        finish();
    }

private:
    static Task<> retry(Runtime& runtime, Operation& op, Doer& doer) {
        doer.process().report_shortage(runtime.now());
        (void)co_await runtime.sleep_for(ProcessFiles::kRetryInterval);
        doer.submit(op);
    }
    void finish() {
        op_.owner_word = 0;
        if (!status_) op_.set_error(std::move(status_).error());
        runtime_.ready(op_);
    }

    Runtime& runtime_;
    Operation& op_;
    Doer& doer_;
    Status status_;
};

/// Starts and cancels jobs for an OpOwner; the Op's owner_word is its job.
template <class Operation, class Doer>
void start_job(IoQueue& queue, IoHome& home, Operation& op, Doer& doer) {
    auto job = std::make_unique<OpJob<Operation, Doer>>(home, op, doer);
    op.owner_word = reinterpret_cast<uintptr_t>(job.get());
    queue.push(std::move(job));
}
template <class Operation, class Doer>
void cancel_job(IoQueue& queue, Op& op) noexcept {
    if (op.owner_word == 0) return;  // The ring has it, or it is about to be repeated.
    auto* job = reinterpret_cast<OpJob<Operation, Doer>*>(static_cast<uintptr_t>(op.owner_word));
    if (const auto taken_back = queue.take_back(*job); taken_back) job->finish_cancelled();
}

class PosixFile final : public File, public OpOwner {
public:
    struct Queues {
        IoQueue& lane;
        IoQueue& writing;
        IoQueue& reading;
        IoQueue& closing;
        CommitPriority& priority;
        WriteRing* ring = nullptr;
        bool reads_yield = true;
    };
    struct Opened {
        ChargedDescriptor descriptor;
        FileIdentity identity;
        uint64_t size = 0;
        bool direct = false;
        bool is_journal = false;
        FileSystemTraits traits;
        bool stays_dirty = false;
    };
    /// On an I/O thread.
    PosixFile(Opened opened, std::string path, Queues queues, IoHome& home, ProcessFiles& process)
        : owned_(std::move(opened.descriptor)),
          descriptor_(owned_.get()),
          identity_(opened.identity),
          path_(std::move(path)),
          opened_size_(opened.size),
          direct_(opened.direct),
          is_journal_(opened.is_journal),
          is_on_overlay_(opened.traits.is_overlay),
          stays_dirty_(opened.stays_dirty),
          queues_(queues),
          home_(home),
          process_(process) {
        if (!opened.direct) cache_.emplace(descriptor_, opened.traits);
    }
    ~PosixFile() override;
    void start(FileOp& op) override;
    void cancel(Op& op) noexcept override;
    Result<size_t> read_cached(uint64_t position, std::span<std::byte> into) override;
    Result<Buffer> map_cached(uint64_t position, size_t length) override;
    bool is_direct() const override { return direct_; }
    uint64_t opened_size() const override { return opened_size_; }

    /// The call itself, on an I/O thread.
    Status perform(FileOp& op);
    /// For OpJob.
    void submit(FileOp& op);
    [[nodiscard]] ProcessFiles& process() const { return process_; }

private:
    class RingWrite;
    enum class ReadSource : uint8_t { cache, disk_through_cache, disk_direct };

    [[nodiscard]] dev_t device() const { return identity_.first; }
    /// False: it is for the threads.
    bool start_on_ring(FileOp& op);
    [[nodiscard]] bool lies_within_file(const FileOp& op);
    Status attempt(FileOp& op);
    Status truncate(const FileOp& op) const;
    [[nodiscard]] IoQueue& queue_of(const FileOp& op) const;
    Status read(FileOp& op) const;
    [[nodiscard]] Result<size_t> read_bytes(const FileOp& op) const;
    /// From the disk, whatever the page cache has. Nothing has to be aligned.
    [[nodiscard]] Result<size_t> read_disk(uint64_t position, std::span<std::byte> into) const;
    /// An aligned read from the disk, through a descriptor of its own.
    [[nodiscard]] Result<size_t> read_uncached(ReadSource source,
                                               uint64_t position,
                                               std::span<std::byte> into) const;
    [[nodiscard]] Result<size_t> read_through(int descriptor,
                                              ReadSource source,
                                              uint64_t position,
                                              std::span<std::byte> into) const;
    Status write(FileOp& op) const;
    /// After a buffered write that is not synced at once.
    Status write_back(const FileOp& op);
    [[nodiscard]] Status sync() const;
    [[nodiscard]] Status check() const;
    /// The result of a call that reports failed write-backs, with its errno.
    [[nodiscard]] Status written_back(std::string_view doing, int error) const;
    Status allocate(uint64_t position, uint64_t length) const;
    Status write_zeros(uint64_t position, uint64_t length) const;
    [[nodiscard]] bool is_aligned(const FileOp& op) const;
    [[nodiscard]] Status failure(std::string_view doing, int error) const;

    ChargedDescriptor owned_;
    const int descriptor_;
    const FileIdentity identity_;
    const std::string path_;
    const uint64_t opened_size_;
    std::atomic<bool> direct_;
    const bool is_journal_;
    const bool is_on_overlay_;
    const bool stays_dirty_;
    /// The kernel has reported a failed write-back to a write, so it will not tell the next sync.
    std::atomic<bool> has_lost_writes_{false};
    /// Only for a file that was opened buffered.
    std::optional<CachedPages> cache_;
    /// As last seen by lies_within_file.
    uint64_t known_size_ = 0;
    Queues queues_;
    IoHome& home_;
    ProcessFiles& process_;
};

}  // namespace ottla::io
