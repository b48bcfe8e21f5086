// SPDX-License-Identifier: Apache-2.0
// Signals: SIGINT, SIGTERM and SIGHUP as an operation of shard 0. They keep their default action until the first wait.
// From then on, a signal that arrives between two waits ends the next one.
#pragma once

#include <boost/asio/signal_set.hpp>

#include <optional>

#include "io/backend.h"
#include "io/reactor.h"
#include "io/runtime_loop.h"

namespace ottla::io {

class Signals final : public OpOwner {
public:
    /// `loop` must not run any more once this is destroyed.
    explicit Signals(RuntimeLoop& loop) : loop_(loop) {}
    void start(SignalOp& op);
    void cancel(Op& op) noexcept override;

private:
    void install();
    void listen();
    void deliver();

    RuntimeLoop& loop_;
    std::optional<asio::basic_signal_set<Executor>> set_;
    /// Asio waits for a signal exactly while this is empty, and queues further ones.
    std::optional<int> received_;
    SignalOp* pending_ = nullptr;
};

}  // namespace ottla::io
