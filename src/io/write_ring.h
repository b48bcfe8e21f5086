// SPDX-License-Identifier: Apache-2.0
// WriteRing: one shard's io_uring, used for direct writes that sync themselves (RWF_DSYNC). The shard submits all
// writes of a step with one system call and finds their completions in shared memory, so no other thread of ours
// wakes up. The kernel hands a write that would block to a worker of its own.
//
// A submitted write cannot be cancelled. Where io_uring is missing or forbidden, as in Docker's default sandbox,
// `create` returns null and the I/O threads do the same writes.
#pragma once

#include <linux/io_uring.h>
#include <sys/uio.h>

#include <cstdint>
#include <memory>
#include <span>

#include "io/reactor.h"

namespace ottla::io {

class WriteRing final : private Reactor::Watcher {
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

    [[nodiscard]] bool has_capacity() const {
        return !is_disabled_ && unfinished_ < layout_.sq_entries;
    }
    /// `write`, `pieces` and their bytes have to stay until it has completed.
    void add(int descriptor, uint64_t position, std::span<const iovec> pieces, Write& write);

private:
    WriteRing(Reactor& reactor, int descriptor, const io_uring_params& layout);
    void on_events(uint32_t events) override;
    void on_deferred() override;
    void cancel_unsubmitted();
    [[nodiscard]] uint32_t& word(uint32_t offset) const;

    Reactor& reactor_;
    const int descriptor_;
    const io_uring_params layout_;
    std::span<std::byte> rings_;
    std::span<std::byte> requests_;
    uint32_t unsubmitted_ = 0;
    uint32_t unfinished_ = 0;
    /// The kernel has refused a submission, or a worker thread for a write.
    bool is_disabled_ = false;
};

}  // namespace ottla::io
