// SPDX-License-Identifier: Apache-2.0
#include "io/write_ring.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <utility>

#include "io/posix_error.h"

namespace ottla::io {

namespace {

constexpr uint32_t kRingEntries = 64;

/// Empty if it fails.
std::span<std::byte> map_ring(int descriptor, size_t bytes, uint64_t offset) {
    void* const memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE,
                                descriptor, static_cast<off_t>(offset));
    if (memory == MAP_FAILED) return {};
    return {static_cast<std::byte*>(memory), bytes};
}

}  // namespace

std::unique_ptr<WriteRing> WriteRing::create(Reactor& reactor) {
    io_uring_params layout{};
    // Completions do not interrupt a busy shard. Kernels before 5.19 reject the flag, and are not used.
    layout.flags = IORING_SETUP_COOP_TASKRUN | IORING_SETUP_SUBMIT_ALL;
    const auto descriptor = static_cast<int>(::syscall(SYS_io_uring_setup, kRingEntries, &layout));
    if (descriptor < 0) return nullptr;
    std::unique_ptr<WriteRing> ring(new WriteRing(reactor, descriptor, layout));
    const bool may_submit = ::syscall(SYS_io_uring_enter, descriptor, 0, 0, 0, nullptr, 0) == 0;
    if (!may_submit || ring->rings_.empty() || ring->requests_.empty()) return nullptr;
    return ring;
}

WriteRing::WriteRing(Reactor& reactor, int descriptor, const io_uring_params& layout)
    : reactor_(reactor), descriptor_(descriptor), layout_(layout) {
    const size_t submissions_end = layout.sq_off.array + layout.sq_entries * sizeof(uint32_t);
    const size_t completions_end = layout.cq_off.cqes + layout.cq_entries * sizeof(io_uring_cqe);
    rings_ = map_ring(descriptor, std::max(submissions_end, completions_end), IORING_OFF_SQ_RING);
    requests_ = map_ring(descriptor, layout.sq_entries * sizeof(io_uring_sqe), IORING_OFF_SQES);
    reactor.add(descriptor, *this, EPOLLIN);
    reactor.tell_interruptions(*this);
}

WriteRing::~WriteRing() {
    reactor_.remove(descriptor_, *this);
    if (!rings_.empty()) ::munmap(rings_.data(), rings_.size());
    if (!requests_.empty()) ::munmap(requests_.data(), requests_.size());
    ::close(descriptor_);
}

uint32_t& WriteRing::word(uint32_t offset) const {
    return *reinterpret_cast<uint32_t*>(rings_.data() + offset);
}

void WriteRing::add(int descriptor,
                    uint64_t position,
                    std::span<const iovec> pieces,
                    Write& write) {
    CHECK(has_capacity(), "the ring has room for every unfinished write");
    const uint32_t tail = word(layout_.sq_off.tail);
    const uint32_t slot = tail % layout_.sq_entries;
    io_uring_sqe& request = reinterpret_cast<io_uring_sqe*>(requests_.data())[slot];
    request = {};
    request.opcode = IORING_OP_WRITEV;
    request.fd = descriptor;
    request.off = position;
    request.addr = reinterpret_cast<uintptr_t>(pieces.data());
    request.len = static_cast<uint32_t>(pieces.size());
    request.rw_flags = RWF_DSYNC;
    request.user_data = reinterpret_cast<uintptr_t>(&write);
    word(layout_.sq_off.array + slot * uint32_t{sizeof(uint32_t)}) = slot;
    std::atomic_ref(word(layout_.sq_off.tail)).store(tail + 1, std::memory_order_release);
    ++unfinished_;
    if (unsubmitted_++ == 0) reactor_.defer(*this);
}

void WriteRing::on_deferred() {
    const long taken = ::syscall(SYS_io_uring_enter, descriptor_, unsubmitted_, 0, 0, nullptr, 0);
    if (taken < 0 && errno != EINTR) {
        if (!is_shortage(errno) && errno != EBUSY) is_disabled_ = true;
        return cancel_unsubmitted();
    }
    unsubmitted_ -= static_cast<uint32_t>(std::max(taken, 0L));
    if (unsubmitted_ != 0) reactor_.defer(*this);
}

void WriteRing::cancel_unsubmitted() {
    const auto* const requests = reinterpret_cast<const io_uring_sqe*>(requests_.data());
    for (; unsubmitted_ != 0; --unsubmitted_) {
        const uint32_t slot = --word(layout_.sq_off.tail) % layout_.sq_entries;
        --unfinished_;
        // NOLINTNEXTLINE(performance-no-int-to-ptr): `add` has stored the pointer there.
        reinterpret_cast<Write*>(requests[slot].user_data)->completed(-ECANCELED);
    }
}

void WriteRing::on_events(uint32_t /*events*/) {
    const auto* const completions =
        reinterpret_cast<const io_uring_cqe*>(rings_.data() + layout_.cq_off.cqes);
    const std::atomic_ref head(word(layout_.cq_off.head));
    const std::atomic_ref tail(word(layout_.cq_off.tail));
    for (uint32_t at = head.load(std::memory_order_relaxed);
         at != tail.load(std::memory_order_acquire);) {
        const io_uring_cqe& completion = completions[at % layout_.cq_entries];
        const int32_t result = completion.res;
        // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel returns what `add` gave it.
        auto* const write = reinterpret_cast<Write*>(completion.user_data);
        head.store(++at, std::memory_order_release);
        --unfinished_;
        if (result == -ECANCELED) is_disabled_ = true;
        write->completed(result);
    }
}

}  // namespace ottla::io
