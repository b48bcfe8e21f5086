// SPDX-License-Identifier: Apache-2.0
#include "io/write_ring.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "io/posix_error.h"

namespace ottla::io {

std::unique_ptr<WriteRing> WriteRing::create(Reactor& reactor) {
    // Completions do not interrupt a busy shard. Kernels before 5.19 reject the flag, and are not used.
    constexpr unsigned kFlags = IORING_SETUP_COOP_TASKRUN | IORING_SETUP_SUBMIT_ALL;
    io_uring queues{};
    if (::io_uring_queue_init(kEntries, &queues, kFlags) != 0) return nullptr;
    std::unique_ptr<WriteRing> ring(new WriteRing(reactor, queues));
    AsioError error;
    (void)ring->descriptor_.assign(queues.ring_fd, error);
    // A sandbox may allow creating a ring, and forbid using it.
    if (error || ::io_uring_get_events(&ring->ring_) < 0) return nullptr;
    ring->watch();
    return ring;
}

WriteRing::WriteRing(Reactor& reactor, const io_uring& ring)
    : reactor_(reactor), ring_(ring), descriptor_(reactor.context()) {}

WriteRing::~WriteRing() {
    descriptor_.release();
    ::io_uring_queue_exit(&ring_);
}

void WriteRing::add(
    dev_t device, int descriptor, uint64_t position, std::span<const iovec> pieces, Write& write) {
    io_uring_sqe* const entry = ::io_uring_get_sqe(&ring_);
    CHECK(accepts(device) && entry != nullptr, "the ring has room for every unfinished write");
    ::io_uring_prep_writev2(entry, descriptor, pieces.data(), static_cast<unsigned>(pieces.size()),
                            position, RWF_DSYNC);
    ::io_uring_sqe_set_flags(entry, IOSQE_ASYNC);
    ::io_uring_sqe_set_data(entry, &write);
    device_ = device;
    ++unfinished_;
    unsubmitted_.push_back({entry, &write});
    reactor_.defer(*this);
}

void WriteRing::on_deferred() {
    const int taken = ::io_uring_submit(&ring_);
    if (taken < 0 && taken != -EINTR) {
        if (!is_shortage(-taken) && taken != -EBUSY) is_disabled_ = true;
        return cancel_unsubmitted();
    }
    CHECK(taken <= std::ssize(unsubmitted_), "every entry of the ring comes from `add`");
    unsubmitted_.erase(unsubmitted_.begin(), unsubmitted_.begin() + std::max(taken, 0));
    if (!unsubmitted_.empty()) reactor_.defer(*this);
}

/// An entry cannot leave the queue, so it goes with the next submission and does nothing.
void WriteRing::cancel_unsubmitted() {
    for (size_t i = 0, count = unsubmitted_.size(); i < count; ++i) {
        Request& request = unsubmitted_[i];
        ::io_uring_prep_nop(request.entry);
        request.entry->rw_flags = 0;
        ::io_uring_sqe_set_data(request.entry, nullptr);
        if (Write* const write = std::exchange(request.write, nullptr))
            write->completed(-ECANCELED);
    }
}

void WriteRing::watch() {
    const auto on_readable = [this](const AsioError& destroyed) {
        if (destroyed) return;
        take_completions();
        watch();
    };
    descriptor_.async_wait(asio::posix::descriptor_base::wait_read, on_readable);
}

void WriteRing::take_completions() {
    io_uring_cqe* completion = nullptr;
    while (::io_uring_cq_ready(&ring_) != 0 && ::io_uring_peek_cqe(&ring_, &completion) == 0) {
        const int32_t result = completion->res;
        auto* const write = static_cast<Write*>(::io_uring_cqe_get_data(completion));
        ::io_uring_cqe_seen(&ring_, completion);
        CHECK(unfinished_ > 0, "every completion belongs to an entry");
        --unfinished_;
        if (result == -ECANCELED) is_disabled_ = true;
        if (write != nullptr) write->completed(result);
    }
}

}  // namespace ottla::io
