// SPDX-License-Identifier: Apache-2.0
// Reactor: the Boost.Asio event loop of one shard. Its sockets, acceptors and signals belong to `context()`.
//
// Completion handlers never resume a task. They make Ops ready, which the shard then runs as one batch
// (runtime_loop.h). Only `wake` may be called from another thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstdint>
#include <memory>

#include "ottla/op.h"

namespace ottla::io {

namespace asio = boost::asio;
using AsioError = boost::system::error_code;
/// The concrete type saves the type erasure of Asio's default executor in every operation.
using Executor = asio::io_context::executor_type;

class Reactor {
public:
    using TimePoint = std::chrono::steady_clock::time_point;

    /// Work that waits for the end of the shard's step. It must not resume a task.
    class Deferred : public Link {
    public:
        virtual void on_deferred() = 0;

    protected:
        ~Deferred() = default;
    };

    /// Exits if the kernel refuses the loop's descriptors.
    static std::unique_ptr<Reactor> create();

    asio::io_context& context() { return context_; }

    void defer(Deferred& work);
    void run_deferred();
    [[nodiscard]] bool has_deferred() const { return !deferred_.empty(); }

    /// Blocks until an event, `wake` or `deadline`. It may return earlier.
    void sleep_until(TimePoint deadline);
    /// Runs the handlers that are ready, without blocking.
    void poll();
    void wake() const;

private:
    explicit Reactor(int wake_descriptor);
    void wait_for_wake();

    /// Only this thread uses the sockets, so they need no locks.
    asio::io_context context_{BOOST_ASIO_CONCURRENCY_HINT_UNSAFE_IO};
    /// An eventfd. asio::post would wake the thread while it still holds the lock that the thread needs.
    const int wake_descriptor_;
    asio::posix::basic_stream_descriptor<Executor> wakes_;
    uint64_t wake_count_ = 0;
    asio::steady_timer::rebind_executor<Executor>::other timer_{context_};
    TimePoint timer_expiry_ = TimePoint::max();
    LinkList<Deferred> deferred_;
};

}  // namespace ottla::io
