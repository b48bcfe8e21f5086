// SPDX-License-Identifier: Apache-2.0
// WatchedDescriptor: a descriptor that a task can wait for: a listening socket, a connecting one, the signals.
// Streams have their own state (tcp_stream.h). A wait may end although nothing is ready, so the caller tries its
// call and waits again if that would block. One wait at a time.
#pragma once

#include <unistd.h>

#include <utility>

#include "io/runtime_loop.h"

namespace ottla::io {

class WatchedDescriptor final : private Reactor::Watcher, private OpOwner {
public:
    class Wait final : public Awaitable<Wait> {
    public:
        Wait(WatchedDescriptor& watched, uint32_t events) : watched_(watched), events_(events) {}
        void start() {
            begin(watched_);
            watched_.waiting_ = this;
            watched_.wanted_ = events_;
            watched_.on_events(0);
        }
        [[nodiscard]] Status result() const { return status(); }

    private:
        WatchedDescriptor& watched_;
        const uint32_t events_;
    };

    explicit WatchedDescriptor(RuntimeLoop& loop) : loop_(loop) {}
    WatchedDescriptor(const WatchedDescriptor&) = delete;
    WatchedDescriptor& operator=(const WatchedDescriptor&) = delete;
    ~WatchedDescriptor() { reset(-1); }

    /// Closes the current descriptor and takes over `descriptor`, unless that is -1.
    void reset(int descriptor) {
        if (descriptor_ >= 0) ::close(release());
        descriptor_ = descriptor;
        seen_ = 0;
        if (descriptor >= 0) loop_.reactor().add(descriptor, *this);
    }
    [[nodiscard]] int get() const { return descriptor_; }
    int release() {
        loop_.reactor().remove(descriptor_, *this);
        return std::exchange(descriptor_, -1);
    }

    Wait readable() { return {*this, Reactor::kReadEvents}; }
    Wait writable() { return {*this, Reactor::kWriteEvents}; }

private:
    void on_events(uint32_t events) override {
        seen_ |= events;
        if (waiting_ == nullptr || (seen_ & wanted_) == 0) return;
        seen_ &= ~(wanted_ & (EPOLLIN | EPOLLOUT));
        loop_.ready(*std::exchange(waiting_, nullptr));
    }
    void cancel(Op& op) noexcept override {
        waiting_ = nullptr;
        op.set_error({ErrorCode::cancelled, {}});
        loop_.ready(op);
    }

    RuntimeLoop& loop_;
    int descriptor_ = -1;
    uint32_t seen_ = 0;
    uint32_t wanted_ = 0;
    Op* waiting_ = nullptr;
};

}  // namespace ottla::io
