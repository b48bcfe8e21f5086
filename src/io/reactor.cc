// SPDX-License-Identifier: Apache-2.0
#include "io/reactor.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "io/posix_error.h"
#include "ottla/check.h"

namespace ottla::io {

Reactor::Reactor() : epoll_(required_descriptor(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")) {}

Reactor::~Reactor() { ::close(epoll_); }

void Reactor::add(int descriptor, Watcher& watcher, uint32_t events) {
    epoll_event event{.events = events | EPOLLET, .data = {.ptr = &watcher}};
    if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event) == 0) return;
    CHECK(errno != EEXIST && errno != EBADF, "epoll is given a fresh descriptor");
    unregistered_[descriptor] = event;
}

void Reactor::retry_registrations() {
    while (!unregistered_.empty()) {
        auto& [descriptor, event] = *unregistered_.begin();
        if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event) != 0) return;
        unregistered_.erase(unregistered_.begin());
    }
}

void Reactor::remove(int descriptor, Watcher& watcher) {
    ::epoll_ctl(epoll_, EPOLL_CTL_DEL, descriptor, nullptr);
    unregistered_.erase(descriptor);
    watcher.unlink();
    if (interrupted_ == &watcher) interrupted_ = nullptr;
    for (epoll_event& event : undelivered_) {
        if (event.data.ptr == &watcher) event.data.ptr = nullptr;
    }
}

void Reactor::defer(Watcher& watcher) {
    watcher.unlink();
    deferred_.push_back(watcher);
}

void Reactor::run_deferred() {
    LinkList<Watcher> due;
    due.splice(deferred_);
    while (!due.empty()) due.pop_front().on_deferred();
}

/// epoll_wait counts in milliseconds, which would make every timer up to one late. epoll_pwait2 needs
/// Linux 5.11, and a sandbox may forbid it.
int Reactor::wait_for_events(std::optional<Duration> timeout) {
    using namespace std::chrono_literals;
    const auto capacity = static_cast<int>(events_.size());
    if (!timeout) return ::epoll_wait(epoll_, events_.data(), capacity, -1);
    if (has_precise_timeouts_) {
        const timespec precise{.tv_sec = *timeout / 1s, .tv_nsec = *timeout % 1s / 1ns};
        const long count =
            ::syscall(SYS_epoll_pwait2, epoll_, events_.data(), capacity, &precise, nullptr, 0UZ);
        if (count >= 0 || errno == EINTR) return static_cast<int>(count);
        has_precise_timeouts_ = false;
    }
    const int64_t rounded = std::chrono::ceil<std::chrono::milliseconds>(*timeout).count();
    return ::epoll_wait(epoll_, events_.data(), capacity,
                        static_cast<int>(std::min<int64_t>(rounded, INT32_MAX)));
}

void Reactor::poll(std::optional<Duration> timeout) {
    constexpr Duration kRetry = std::chrono::milliseconds(10);
    retry_registrations();
    if (!unregistered_.empty()) timeout = std::min(timeout.value_or(kRetry), kRetry);
    const int count = wait_for_events(timeout);
    if (count < 0) {
        CHECK(errno == EINTR, "epoll_wait fails only when it is interrupted");
        if (interrupted_ != nullptr) interrupted_->on_events(0);
        return;
    }
    undelivered_ = std::span(events_).first(static_cast<size_t>(count));
    while (!undelivered_.empty()) {
        const epoll_event event = undelivered_.front();
        undelivered_ = undelivered_.subspan(1);
        if (auto* const watcher = static_cast<Watcher*>(event.data.ptr)) {
            watcher->on_events(event.events);
        }
    }
}

}  // namespace ottla::io
