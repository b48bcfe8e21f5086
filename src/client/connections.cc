// SPDX-License-Identifier: Apache-2.0
#include "client/connections.h"

#include <fmt/format.h>

namespace ottla::client {

struct Connections::Attempt {
    explicit Attempt(Runtime& runtime) : done(runtime) {}
    std::optional<Status> outcome;
    Event done;
};

Task<> Connections::drop_ended() {
    for (auto at = open_.begin(); at != open_.end();) {
        if (!at->second->has_ended()) {
            ++at;
            continue;
        }
        std::unique_ptr<Connection> gone = std::move(at->second);
        at = open_.erase(at);
        co_await gone->close();
        at = open_.begin();  // The map may have changed while this waited.
    }
}

Task<Result<Connection*>> Connections::to(Endpoint endpoint, Instant deadline) {
    const Gate::Pass pass = inside_.enter();
    co_await drop_ended();
    const auto known = open_.find(endpoint);
    if (known != open_.end()) co_return known->second.get();
    if (closed_) co_return fail(ErrorCode::cancelled, "the connections were closed locally");
    if (connector_.options().setup) {
        CO_TRY_STATUS(co_await join_attempt(endpoint, deadline));
    } else {
        CO_TRY_STATUS(co_await open(endpoint, deadline));
    }
    const auto opened = open_.find(endpoint);
    if (opened == open_.end()) {
        co_return fail(ErrorCode::connection_reset,
                       "the connection was closed before it could be used");
    }
    co_return opened->second.get();
}

Task<Status> Connections::open(Endpoint endpoint, Instant deadline) {
    CO_TRY(auto fresh, co_await connector_.open(endpoint, deadline));
    // If somebody else has opened one meanwhile, theirs stays, since calls may be in flight on it.
    if (closed_ || open_.contains(endpoint)) {
        co_await fresh->close();
    } else {
        open_[endpoint] = std::move(fresh);
    }
    if (closed_) co_return fail(ErrorCode::cancelled, "the connections were closed locally");
    co_return Status();
}

Task<Status> Connections::join_attempt(Endpoint endpoint, Instant deadline) {
    const auto [at, is_new] = attempts_.try_emplace(endpoint);
    if (is_new) at->second = std::make_shared<Attempt>(runtime_);
    const std::shared_ptr<Attempt> attempt = at->second;
    if (is_new) runtime_.spawn(run_attempt(endpoint, attempt));
    if (!attempt->outcome) {
        auto done = attempt->done.wait();
        (void)co_await with_deadline(runtime_, done, deadline);
    }
    if (attempt->outcome) co_return *attempt->outcome;
    co_return fail(ErrorCode::request_timed_out,
                   fmt::format("still connecting to {}", to_string(endpoint)));
}

Task<> Connections::run_attempt(Endpoint endpoint, std::shared_ptr<Attempt> attempt) {
    const Gate::Pass pass = inside_.enter();
    attempt->outcome = co_await open(endpoint, kNever);
    attempts_.erase(endpoint);
    attempt->done.notify_all();
}

void Connections::abort(const Endpoint& endpoint) {
    if (const auto known = open_.find(endpoint); known != open_.end()) known->second->abort();
    if (const auto pending = attempts_.find(endpoint); pending != attempts_.end()) {
        pending->second->done.notify_all();
    }
}

Task<> Connections::close() {
    closed_ = true;
    connector_.cancel();
    while (!open_.empty()) {
        auto node = open_.extract(open_.begin());
        co_await node.mapped()->close();
    }
    co_await inside_.close();
}

}  // namespace ottla::client
