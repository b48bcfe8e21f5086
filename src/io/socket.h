// SPDX-License-Identifier: Apache-2.0
// Asio's socket types for a shard, and SocketOp, with which a task awaits one of their operations.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <cstring>
#include <functional>
#include <memory>
#include <utility>

#include "io/net_address.h"
#include "io/reactor.h"
#include "ottla/runtime.h"

namespace ottla::io {

using Tcp = asio::ip::tcp;
using Socket = asio::basic_stream_socket<Tcp, Executor>;
using ListeningSocket = asio::basic_socket_acceptor<Tcp, Executor>;

inline Tcp::endpoint to_asio(const SocketAddress& address) {
    Tcp::endpoint endpoint;
    CHECK(address.size <= endpoint.capacity(), "a resolved address is IPv4 or IPv6");
    std::memcpy(endpoint.data(), address.get(), address.size);
    return endpoint;
}

/// Cancelling it ends the task's wait at once. Asio's operation then stays pending until the socket is
/// closed, so it must not use the task's memory.
class SocketOp final : public Awaitable<SocketOp>, private OpOwner {
public:
    using Handler = std::function<void(const AsioError&)>;

    SocketOp(Runtime& runtime, std::function<void(Handler)> initiate)
        : runtime_(runtime), initiate_(std::move(initiate)) {}
    void start() {
        begin(*this);
        waiter_ = std::make_shared<SocketOp*>(this);
        initiate_([waiter = std::weak_ptr(waiter_)](const AsioError& outcome) {
            if (const auto op = waiter.lock()) (*op)->end_with(outcome);
        });
    }
    /// operation_aborted if it was cancelled.
    [[nodiscard]] AsioError result() const { return outcome_; }

private:
    void cancel(Op& /*op*/) noexcept override {
        set_error({ErrorCode::cancelled, {}});
        end_with(asio::error::operation_aborted);
    }
    void end_with(const AsioError& outcome) {
        CHECK(waiter_ != nullptr, "an operation ends once");
        waiter_.reset();
        outcome_ = outcome;
        runtime_.ready(*this);
    }

    Runtime& runtime_;
    const std::function<void(Handler)> initiate_;
    std::shared_ptr<SocketOp*> waiter_;
    AsioError outcome_;
};

template <class AnySocket>
SocketOp wait_for_socket(Runtime& runtime, AnySocket& socket, Socket::wait_type event) {
    return {runtime, [&socket, event](SocketOp::Handler handler) {
                socket.async_wait(event, std::move(handler));
            }};
}

}  // namespace ottla::io
