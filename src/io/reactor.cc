// SPDX-License-Identifier: Apache-2.0
#include "io/reactor.h"

#include <sys/eventfd.h>

#include <cerrno>

#include "io/posix_error.h"

namespace ottla::io {

std::unique_ptr<Reactor> Reactor::create() {
    const int descriptor = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (descriptor < 0) exit_without_descriptor("eventfd", errno);
    try {
        return std::unique_ptr<Reactor>(new Reactor(descriptor));
    } catch (const boost::system::system_error& error) {
        exit_without_descriptor("creating an event loop", error.code().value());
    }
}

Reactor::Reactor(int wake_descriptor)
    : wake_descriptor_(wake_descriptor), wakes_(context_, wake_descriptor) {
    wait_for_wake();
}

/// One read is always pending, so the context never runs out of work.
void Reactor::wait_for_wake() {
    wakes_.async_read_some(
        asio::buffer(&wake_count_, sizeof(wake_count_)),
        [this](const AsioError& /*error*/, size_t /*bytes*/) { wait_for_wake(); });
}

void Reactor::wake() const { (void)::eventfd_write(wake_descriptor_, 1); }

void Reactor::defer(Deferred& work) {
    work.unlink();
    deferred_.push_back(work);
}

void Reactor::run_deferred() {
    LinkList<Deferred> due;
    due.splice(deferred_);
    while (!due.empty()) due.pop_front().on_deferred();
}

void Reactor::sleep_until(TimePoint deadline) {
    // Most timeouts are cancelled, so the deadline keeps moving away. A timer that is too early costs
    // one wake-up, and following the deadline would cost a system call for every request.
    if (deadline < timer_expiry_) {
        timer_expiry_ = deadline;
        timer_.expires_at(deadline);
        timer_.async_wait([this](const AsioError& cancelled) {
            if (!cancelled) timer_expiry_ = TimePoint::max();
        });
    }
    const size_t handlers = context_.run_one();
    CHECK(handlers == 1, "the event loop is never stopped");
}

void Reactor::poll() {
    // Sockets that keep becoming ready must not keep the shard from its tasks.
    constexpr int kMaxHandlers = 128;
    for (int i = 0; i < kMaxHandlers && context_.poll_one() != 0; ++i) continue;
}

}  // namespace ottla::io
