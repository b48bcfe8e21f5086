// SPDX-License-Identifier: Apache-2.0
// Reactor: the epoll instance of one shard. A descriptor is registered once, edge-triggered, for reading and
// writing, so waiting for it again costs no system call. Its watcher has to remember an edge until a call
// says that there is nothing more to read, or no more room to write.
#pragma once

#include <sys/epoll.h>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "ottla/op.h"
#include "ottla/types.h"

namespace ottla::io {

class Reactor {
public:
    /// Callbacks must not resume tasks; they make Ops ready.
    class Watcher : public Link {
    public:
        /// `events`: epoll's bits.
        virtual void on_events(uint32_t events) = 0;
        /// After `defer`.
        virtual void on_deferred() {}

    protected:
        ~Watcher() = default;
    };

    /// The peer has closed its side, or a read may stop short for another reason than an empty
    /// queue. No later edge follows, so reads have to go on until they fail.
    static constexpr uint32_t kFinalEvents = EPOLLRDHUP | EPOLLHUP | EPOLLERR | EPOLLPRI;
    static constexpr uint32_t kReadEvents = EPOLLIN | kFinalEvents;
    static constexpr uint32_t kWriteEvents = EPOLLOUT | EPOLLHUP | EPOLLERR;

    Reactor();
    ~Reactor();
    Reactor(const Reactor&) = delete;
    Reactor& operator=(const Reactor&) = delete;

    /// If the kernel has no room for it (fs.epoll.max_user_watches), events begin once it has.
    void add(int descriptor, Watcher& watcher, uint32_t events = kReadEvents | kWriteEvents);
    /// The watcher gets no callback after this.
    void remove(int descriptor, Watcher& watcher);
    /// Calls on_deferred once, after the shard's current step.
    void defer(Watcher& watcher);
    /// `watcher` is told when the kernel interrupts a wait, which is how io_uring delivers completions.
    void tell_interruptions(Watcher& watcher) { interrupted_ = &watcher; }

    void run_deferred();
    [[nodiscard]] bool has_deferred() const { return !deferred_.empty(); }
    /// One wait for events, and their callbacks.
    void poll(std::optional<Duration> timeout);

private:
    void retry_registrations();
    int wait_for_events(std::optional<Duration> timeout);

    const int epoll_;
    /// What epoll has not accepted yet, by descriptor.
    std::map<int, epoll_event> unregistered_;
    bool has_precise_timeouts_ = true;
    std::array<epoll_event, 128> events_{};
    std::span<epoll_event> undelivered_;
    LinkList<Watcher> deferred_;
    Watcher* interrupted_ = nullptr;
};

}  // namespace ottla::io
