// SPDX-License-Identifier: Apache-2.0
#include "io/auth_threads.h"

#include <fmt/format.h>

#include "io/blocking_call.h"
#include "io/gssapi_session.h"
#include "io/saslauthd.h"
#include "ottla/sync.h"

namespace ottla::io {

namespace {

constexpr size_t kMostInFlight = 1024;
constexpr std::chrono::seconds kSaslauthdTimeout{10};

}  // namespace

template <class T>
Task<Result<T>> AuthThreads::Pool::run(IoHome& home,
                                       std::function<Result<T>()> function,
                                       Instant deadline,
                                       Event* stop) {
    std::call_once(started_, [this] {
        queue_.emplace(fmt::format("ottla-{}", service_), ThreadKind::bulk, threads_);
    });
    if (!queue_->ensure_thread()) {
        co_return fail(
            ErrorCode::broker_not_available,
            fmt::format("{}: the limit on tasks allows no thread (pids.max, ulimit -u)", service_));
    }
    if (++in_flight_ > kMostInFlight) {
        --in_flight_;
        co_return fail(ErrorCode::broker_not_available,
                       fmt::format("{}: {} logins are waiting already", service_, kMostInFlight));
    }
    BlockingCall<T> call(*queue_, home, std::move(function));
    Event never(home.loop());
    auto timer = home.loop().sleep_until(deadline);
    auto stopped = (stop != nullptr ? *stop : never).wait();
    (void)co_await when_any(call, timer, stopped);
    --in_flight_;
    if (!call.failed()) co_return call.result();
    co_return fail(ErrorCode::request_timed_out,
                   fmt::format("{}: no response within the timeout", service_));
}

class AuthThreads::Exchange final : public GssapiExchange {
public:
    Exchange(Pool& pool, IoHome& home, std::shared_ptr<GssapiSession> session)
        : pool_(pool), home_(home), session_(std::move(session)) {}
    Task<Result<GssapiStep>> step(std::string token, Instant deadline) override {
        auto call = [session = session_, bytes = std::move(token)] { return session->step(bytes); };
        return pool_.run<GssapiStep>(home_, std::move(call), deadline);
    }

private:
    Pool& pool_;
    IoHome& home_;
    const std::shared_ptr<GssapiSession> session_;  // A call that timed out still uses it.
};

Status AuthThreads::check_acceptor(const KerberosLogin& login) {
    return GssapiSession(GssapiSession::Side::server, login).open();
}

std::unique_ptr<GssapiExchange> AuthThreads::accept(ShardIndex shard, KerberosLogin login) {
    auto session = std::make_shared<GssapiSession>(GssapiSession::Side::server, std::move(login));
    return std::make_unique<Exchange>(acceptors_, *homes_.at(shard.value()), std::move(session));
}

std::unique_ptr<GssapiExchange> AuthThreads::initiate(ShardIndex shard,
                                                      KerberosLogin login,
                                                      std::string host) {
    auto session = std::make_shared<GssapiSession>(GssapiSession::Side::client, std::move(login),
                                                   std::move(host));
    return std::make_unique<Exchange>(initiators_, *homes_.at(shard.value()), std::move(session));
}

Task<Status> AuthThreads::check_password(ShardIndex shard, PasswordCheck check, Instant deadline) {
    auto call = [asked = std::move(check)] { return ask_saslauthd(asked, kSaslauthdTimeout); };
    return passwords_.run<void>(*homes_.at(shard.value()), std::move(call), deadline);
}

Task<Result<std::string>> AuthThreads::fetch(ShardIndex shard,
                                             WebRequest request,
                                             Instant deadline,
                                             Event* stop) {
    IoHome& home = *homes_.at(shard.value());
    const Duration timeout = deadline - home.loop().now();
    const auto is_abandoned = std::make_shared<std::atomic<bool>>(false);
    auto call = [this, asked = std::move(request), timeout, is_abandoned] {
        return http_fetch(asked, web_, timeout, *is_abandoned);
    };
    Result<std::string> body = co_await issuers_.run<std::string>(home, call, deadline, stop);
    *is_abandoned = true;  // Else the process could not end before the timeout.
    co_return body;
}

}  // namespace ottla::io
