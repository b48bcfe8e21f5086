// SPDX-License-Identifier: Apache-2.0
// WriteRing: one shard's io_uring, used for direct writes that sync themselves (RWF_DSYNC). The shard submits all
// writes of a step with one system call and finds their completions in shared memory.
//
// Invariant: neither the shard nor a write to another device waits for a slow disk.
//  - The kernel's workers start every write (IOSQE_ASYNC). Without that flag, io_uring_enter itself updates the file's
//    times and maps its blocks, which waits for ext4's journal.
//  - All unfinished writes are for one device. The workers are few, and before Linux 6.4 a blocked one also holds up
//    the writes to every file with the same hash.
//
// A submitted write cannot be cancelled. Where io_uring is missing or forbidden, as in Docker's default sandbox,
// `create` returns null and the I/O threads do the same writes.
#pragma once

#include <liburing.h>
#include <sys/types.h>
#include <sys/uio.h>

#include <boost/asio/posix/basic_stream_descriptor.hpp>

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "io/reactor.h"

namespace ottla::io {

class WriteRing final : private Reactor::Deferred {
public:
    class Write {
    public:
        /// `result`: the bytes written, or minus an errno.
        virtual void completed(int32_t result) = 0;

    protected:
        ~Write() = default;
    };

    static std::unique_ptr<WriteRing> create(Reactor& reactor);
    WriteRing(const WriteRing&) = delete;
    WriteRing& operator=(const WriteRing&) = delete;
    ~WriteRing();

    [[nodiscard]] bool accepts(dev_t device) const {
        return !is_disabled_ && unfinished_ < kEntries && (unfinished_ == 0 || device == device_);
    }
    /// `write`, `pieces` and their bytes have to stay until it has completed.
    void add(dev_t device,
             int descriptor,
             uint64_t position,
             std::span<const iovec> pieces,
             Write& write);

private:
    static constexpr uint32_t kEntries = 64;

    struct Request {
        io_uring_sqe* entry;
        Write* write;  ///< Null once it is cancelled.
    };

    WriteRing(Reactor& reactor, const io_uring& ring);
    void on_deferred() override;
    void cancel_unsubmitted();
    void watch();
    void take_completions();

    Reactor& reactor_;
    io_uring ring_;
    /// Readable while there are completions. `ring_` owns the descriptor.
    asio::posix::basic_stream_descriptor<Executor> descriptor_;
    std::vector<Request> unsubmitted_;
    uint32_t unfinished_ = 0;
    /// The device of the unfinished writes.
    dev_t device_ = 0;
    /// The kernel has refused a submission, or a worker thread for a write.
    bool is_disabled_ = false;
};

}  // namespace ottla::io
