// SPDX-License-Identifier: Apache-2.0
#include "io/reactor.h"

#include <unistd.h>

#include <cerrno>

#include "ottla/check.h"

namespace ottla::io {

Reactor::Reactor() : epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
    CHECK(epoll_ >= 0, "a process has a descriptor for each of its shards");
}

Reactor::~Reactor() { ::close(epoll_); }

void Reactor::add(int descriptor, Watcher& watcher, uint32_t events) {
    epoll_event event{.events = events | EPOLLET, .data = {.ptr = &watcher}};
    const int failed = ::epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event);
    CHECK(failed == 0, "epoll takes a fresh descriptor");
}

void Reactor::remove(int descriptor, Watcher& watcher) {
    ::epoll_ctl(epoll_, EPOLL_CTL_DEL, descriptor, nullptr);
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

void Reactor::poll(int timeout_ms) {
    const int count =
        ::epoll_wait(epoll_, events_.data(), static_cast<int>(events_.size()), timeout_ms);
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
