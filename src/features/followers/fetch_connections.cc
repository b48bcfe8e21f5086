// SPDX-License-Identifier: Apache-2.0
#include "features/followers/fetch_connections.h"

#include <algorithm>

#include "base/backoff.h"
#include "protocol/api_versions.h"

namespace ottla::broker {
namespace {

using namespace std::chrono_literals;

/// Keeps an unused spare open through connections.max.idle.ms and the idle timeouts of firewalls.
constexpr Duration kPingInterval = 30s;
constexpr Duration kPingTimeout = 5s;
constexpr int16_t kPingVersion = 3;
/// Between two attempts to open the spare. A connection limit may refuse them for ever.
constexpr BackoffPolicy kSpareBackoff{1s, 60s};
/// How long an attempt to open the spare may keep the fetcher from sending long polls.
constexpr Duration kExpectedWithin = 2s;

bool is_open(const std::unique_ptr<client::Connection>& connection) {
    return connection && !connection->has_ended();
}

}  // namespace

/// The connections from one `connect` to the next `disconnect`. Only `maintain` destroys them.
struct FetchConnections::Pair {
    Pair(Runtime& runtime, Endpoint to) : leader(std::move(to)), wake(runtime) {}

    const Endpoint leader;
    std::unique_ptr<client::Connection> active;
    std::unique_ptr<client::Connection> spare;
    /// The last fetch on the active connection, and the one that was abandoned on the spare.
    std::shared_ptr<Call> current;
    std::shared_ptr<Call> abandoned;
    Instant spare_expected_until;
    Instant next_open;
    Instant next_ping;
    uint64_t failed_opens = 0;
    bool is_pinging = false;
    bool is_over = false;
    Event wake;
};

FetchConnections::FetchConnections(Ports ports, client::ConnectionOptions options, Event& changed)
    : runtime_(ports.runtime),
      connector_(ports, std::move(options)),
      changed_(changed),
      inside_(ports.runtime) {}

void FetchConnections::connect(const Endpoint& leader) {
    if (pair_ && pair_->leader != leader) disconnect();
    if (pair_ && pair_->active && pair_->active->has_ended()) disconnect();
    if (pair_ || inside_.is_closed()) return;
    pair_ = std::make_shared<Pair>(runtime_, leader);
    runtime_.spawn(maintain(pair_));
}

client::Connection* FetchConnections::active() const {
    return pair_ && is_open(pair_->active) ? pair_->active.get() : nullptr;
}

bool FetchConnections::has_spare() const {
    return pair_ && is_open(pair_->spare) && !pair_->abandoned && !pair_->is_pinging;
}

bool FetchConnections::expects_spare() const {
    return pair_ && !has_spare() && runtime_.now() < pair_->spare_expected_until;
}

std::shared_ptr<FetchConnections::Call> FetchConnections::fetch(protocol::FetchRequest request,
                                                                Instant deadline) {
    CHECK(pair_ && pair_->active, "a fetch needs a connection");
    pair_->current = std::make_shared<Call>();
    runtime_.spawn(run_fetch(pair_, pair_->current, std::move(request), deadline));
    return pair_->current;
}

Task<> FetchConnections::run_fetch(std::shared_ptr<Pair> pair,
                                   std::shared_ptr<Call> call,
                                   protocol::FetchRequest request,
                                   Instant deadline) {
    const Gate::Pass inside = inside_.enter();
    auto calling = pair->active->call(std::move(request), deadline);
    call->response = co_await std::move(calling);
    if (pair->current == call) pair->current.reset();
    if (pair->abandoned == call) {
        pair->abandoned.reset();
        pair->wake.notify_all();
    }
    changed_.notify_all();
}

void FetchConnections::switch_to_spare(Instant expected) {
    CHECK(has_spare(), "there is a spare to switch to");
    std::swap(pair_->active, pair_->spare);
    pair_->abandoned = std::exchange(pair_->current, nullptr);
    pair_->spare_expected_until = expected;
    pair_->next_ping = runtime_.now() + kPingInterval;
    pair_->wake.notify_all();
}

void FetchConnections::disconnect() {
    error_.reset();
    const std::shared_ptr<Pair> pair = std::exchange(pair_, nullptr);
    if (!pair) return;
    pair->is_over = true;
    pair->wake.notify_all();
    connector_.cancel();
    if (pair->active) pair->active->abort();
    if (pair->spare) pair->spare->abort();
}

Task<> FetchConnections::close() {
    disconnect();
    co_await inside_.close();
}

Task<> FetchConnections::maintain(std::shared_ptr<Pair> pair) {
    const Gate::Pass inside = inside_.enter();
    auto opened = co_await connector_.open(pair->leader);
    if (opened) {
        pair->active = *std::move(opened);
    } else if (!pair->is_over) {
        disconnect();
        error_ = std::move(opened).error();
    }
    changed_.notify_all();
    while (!pair->is_over) {
        auto step = pair->spare ? watch_spare(*pair) : open_spare(*pair);
        co_await std::move(step);
    }
    if (pair->active) co_await pair->active->close();
    if (pair->spare) co_await pair->spare->close();
}

Task<> FetchConnections::open_spare(Pair& pair) {
    if (pair.active->has_ended() || runtime_.now() < pair.next_open) {
        // Without an active connection, the next `connect` starts over.
        auto wake = pair.wake.wait();
        const Instant until = pair.active->has_ended() ? kNever : pair.next_open;
        (void)co_await with_deadline(runtime_, wake, until);
        co_return;
    }
    pair.spare_expected_until = runtime_.now() + kExpectedWithin;
    auto opened = co_await connector_.open(pair.leader);
    pair.spare_expected_until = {};
    pair.failed_opens = opened ? 0 : pair.failed_opens + 1;
    pair.next_open = runtime_.now() + kSpareBackoff.after(pair.failed_opens, runtime_.random());
    pair.next_ping = runtime_.now() + kPingInterval;
    if (!opened) co_return;
    pair.spare = *std::move(opened);
    changed_.notify_all();
}

Task<> FetchConnections::watch_spare(Pair& pair) {
    const Instant due = pair.abandoned ? kNever : pair.next_ping;
    if (pair.spare->has_ended()) {
        const std::unique_ptr<client::Connection> spare = std::move(pair.spare);
        pair.abandoned.reset();
        co_await spare->close();
    } else if (runtime_.now() >= due) {
        const protocol::ApiVersionsRequest ping{.client_software_name = "ottla",
                                                .client_software_version = "1"};
        pair.is_pinging = true;
        auto calling = pair.spare->call_version(ping, kPingVersion, runtime_.now() + kPingTimeout);
        (void)co_await std::move(calling);
        pair.is_pinging = false;
        pair.next_ping = runtime_.now() + kPingInterval;
        changed_.notify_all();
    } else {
        auto wake = pair.wake.wait();
        auto end = pair.spare->wait_end();
        auto timer = runtime_.sleep_until(due);
        (void)co_await when_any(wake, end, timer);
    }
}

}  // namespace ottla::broker
