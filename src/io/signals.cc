// SPDX-License-Identifier: Apache-2.0
#include "io/signals.h"

#include <csignal>
#include <utility>

#include "io/posix_error.h"

namespace ottla::io {

namespace {

struct sigaction action_of(int signal) {
    struct sigaction action{};
    ::sigaction(signal, nullptr, &action);
    return action;
}

}  // namespace

void SignalOp::start() { signals_.start(*this); }

void Signals::start(SignalOp& op) {
    CHECK(pending_ == nullptr, "one wait for signals at a time");
    op.begin(*this);
    pending_ = &op;
    if (!set_) install();
    deliver();
}

void Signals::cancel(Op& op) noexcept {
    CHECK(&op == pending_, "only the pending wait is cancelled");
    pending_ = nullptr;
    op.set_error({ErrorCode::cancelled, {}});
    loop_.ready(op);
}

void Signals::install() {
    sigset_t handled;
    ::sigemptyset(&handled);
    try {
        set_.emplace(loop_.reactor().context());
        for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
            if (signal == SIGHUP && action_of(signal).sa_handler == SIG_IGN) continue;  // nohup
            set_->add(signal);
            // A command's blocked write must continue. Asio has this flag only since Boost 1.82.
            struct sigaction action = action_of(signal);
            action.sa_flags |= SA_RESTART;
            ::sigaction(signal, &action, nullptr);
            ::sigaddset(&handled, signal);
        }
    } catch (const boost::system::system_error& error) {
        exit_without_descriptor("installing the signal handlers", error.code().value());
    }
    // Our other threads block every signal, and the parent process may have blocked these here.
    ::pthread_sigmask(SIG_UNBLOCK, &handled, nullptr);
    listen();
}

void Signals::listen() {
    set_->async_wait([this](const AsioError& cancelled, int signal) {
        if (cancelled) return;
        received_ = signal;
        deliver();
    });
}

void Signals::deliver() {
    if (pending_ == nullptr || !received_) return;
    pending_->signal = *std::exchange(received_, std::nullopt);
    loop_.ready(*std::exchange(pending_, nullptr));
    listen();
}

}  // namespace ottla::io
