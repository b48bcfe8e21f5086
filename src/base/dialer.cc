// SPDX-License-Identifier: Apache-2.0
#include "base/dialer.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla {
namespace {

using namespace std::chrono_literals;

/// How long a lookup may delay a connection to a name that has old addresses.
constexpr Duration kStaleAfter = 50ms;
/// How long an attempt runs alone before the next address is tried beside it.
constexpr Duration kAttemptDelay = 250ms;

bool has(const Addresses& addresses, const std::string& address) {
    return std::ranges::find(addresses, address) != addresses.end();
}

}  // namespace

/// The attempts of one connect. Those that lose run until they end by themselves.
struct Dialer::Race {
    Race(Runtime& runtime, Endpoint to, Instant until, TlsProfilePtr profile)
        : endpoint(std::move(to)), deadline(until), tls(std::move(profile)), changed(runtime) {}

    /// An attempt at an address that the name has lost is not worth waiting for: the new one may accept the next connect.
    [[nodiscard]] bool awaits_any_of(const Addresses& current) const {
        return std::ranges::find_first_of(running, current) != running.end();
    }

    const Endpoint endpoint;
    const Instant deadline;
    const TlsProfilePtr tls;
    Addresses tried;
    Addresses running;
    std::unique_ptr<Stream> winner;
    /// The first failure that was not a refusal, else the last refusal.
    std::optional<Error> error;
    bool is_over = false;
    Event changed;
};

/// A connection to an old address. It stays in `unconfirmed_` until a lookup of its name succeeds.
class Dialer::UnconfirmedStream final : public Stream, public Link {
public:
    UnconfirmedStream(Dialer& dialer,
                      std::string name,
                      std::string address,
                      std::unique_ptr<Stream> inner)
        : dialer_(dialer),
          name_(std::move(name)),
          address_(std::move(address)),
          inner_(std::move(inner)) {}

    void start(ReadOp& op) override { inner_->start(op); }
    void start(FillOp& op) override { inner_->start(op); }
    void start(WriteOp& op) override {
        if (is_linked()) dialer_.refresh(name_);
        inner_->start(op);
    }
    void close() override {
        unlink();
        inner_->close();
    }
    [[nodiscard]] const Endpoint& local() const override { return inner_->local(); }
    [[nodiscard]] const Endpoint& peer() const override { return inner_->peer(); }
    [[nodiscard]] std::string peer_principal() const override { return inner_->peer_principal(); }

    void resolved(const std::string& name, const Addresses& addresses) {
        if (name != name_) return;
        unlink();
        if (!has(addresses, address_)) inner_->close();
    }

private:
    Dialer& dialer_;
    const std::string name_;
    const std::string address_;
    const std::unique_ptr<Stream> inner_;
};

Dialer::Dialer(Runtime& runtime, Network& network)
    : runtime_(runtime), network_(network), changed_(runtime) {}

Dialer::~Dialer() = default;

void Dialer::refresh(const std::string& name, bool force) {
    if (cache_.begin_lookup(name, runtime_.now(), force)) network_.start_lookup(name);
}

bool Dialer::resolved(const std::string& name, const Result<Addresses>& result) {
    const NameCache::Entry& before = cache_.get(name, runtime_.now());
    const bool becomes_stale = !result && !before.error && !before.addresses.empty();
    cache_.resolved(name, result, runtime_.now());
    if (result) {
        unconfirmed_.for_each([&](UnconfirmedStream& stream) { stream.resolved(name, *result); });
    }
    changed_.notify_all();
    return becomes_stale;
}

void Dialer::shut_down() {
    is_shut_down_ = true;
    changed_.notify_all();
}

Task<Dialer::Connected> Dialer::connect(Endpoint endpoint, Instant deadline, TlsProfilePtr tls) {
    CO_TRY_STATUS(co_await wait_for_addresses(endpoint.host, deadline));
    const auto race = std::make_shared<Race>(runtime_, endpoint, deadline, std::move(tls));
    co_await run(race);
    race->is_over = true;
    if (race->winner) co_return std::move(race->winner);
    cache_.connect_failed(endpoint.host, runtime_.now());
    co_return std::unexpected(failure_of(*race));
}

Task<Status> Dialer::wait_for_addresses(std::string name, Instant deadline) {
    while (!is_shut_down_) {
        refresh(name);
        const Instant now = runtime_.now();
        const NameCache::Entry& entry = cache_.get(name, now);
        Instant until = deadline;
        if (!entry.addresses.empty()) {
            if (!entry.lookup_started || entry.is_fresh(now)) co_return Status();
            until = *entry.lookup_started + std::min(kStaleAfter, (deadline - now) / 2);
            if (now >= until) co_return Status();
        } else if (!entry.lookup_started) {
            co_return std::unexpected(entry.error.value_or(Error{ErrorCode::not_found, name}));
        } else if (now >= deadline) {
            co_return fail(ErrorCode::request_timed_out,
                           fmt::format("the DNS lookup of {} has not finished", name));
        }
        auto changed = changed_.wait();
        (void)co_await with_deadline(runtime_, changed, until);
    }
    co_return fail(ErrorCode::cancelled, "the process is stopping");
}

Task<> Dialer::run(std::shared_ptr<Race> race) {
    const std::string& name = race->endpoint.host;
    Instant next_attempt = runtime_.now();
    while (!race->winner && !is_shut_down_ && runtime_.now() < race->deadline) {
        const Instant now = runtime_.now();
        const bool is_due = now >= next_attempt;
        if (is_due && !race->running.empty()) refresh(name, true);
        Addresses untried = cache_.get(name, now).addresses;
        const bool awaits_any = race->awaits_any_of(untried);
        std::erase_if(untried, [&](const std::string& one) { return has(race->tried, one); });
        if (untried.empty() && !awaits_any) break;
        if (!untried.empty() && (is_due || !awaits_any)) {
            const Duration share = (race->deadline - now) / std::ssize(untried);
            next_attempt = now + std::min(kAttemptDelay, share);
            race->tried.push_back(untried.front());
            race->running.push_back(untried.front());
            runtime_.spawn(attempt(race, untried.front()));
            continue;
        }
        const Instant wake = is_due ? now + kAttemptDelay : next_attempt;
        auto ended = race->changed.wait();
        auto changed = changed_.wait();
        auto timer = runtime_.sleep_until(std::min(wake, race->deadline));
        (void)co_await when_any(ended, changed, timer);
    }
}

Task<> Dialer::attempt(std::shared_ptr<Race> race, std::string address) {
    const std::string& name = race->endpoint.host;
    const bool is_fresh = cache_.get(name, runtime_.now()).is_fresh(runtime_.now());
    auto connecting = network_.connect_address(race->endpoint, address, race->deadline, race->tls);
    Connected stream = co_await std::move(connecting);
    if (stream && !is_fresh) stream = confirm(name, address, *std::move(stream));
    if (!stream) {
        const bool keeps = race->error && race->error->code != ErrorCode::connection_refused;
        if (!keeps) race->error = std::move(stream).error();
    } else if (race->is_over || race->winner) {
        (*stream)->close();
    } else {
        cache_.connected(name, address, runtime_.now());
        race->winner = *std::move(stream);
    }
    std::erase(race->running, address);
    race->changed.notify_all();
}

/// Checks a connection to an old address against the lookup that has finished meanwhile, or against the next one.
Dialer::Connected Dialer::confirm(const std::string& name,
                                  const std::string& address,
                                  std::unique_ptr<Stream> stream) {
    const NameCache::Entry& entry = cache_.get(name, runtime_.now());
    if (!has(entry.addresses, address)) {
        stream->close();
        return fail(ErrorCode::connection_reset,
                    fmt::format("the host name no longer resolves to {}", address));
    }
    if (entry.is_fresh(runtime_.now())) return stream;
    auto unconfirmed = std::make_unique<UnconfirmedStream>(*this, name, address, std::move(stream));
    unconfirmed_.push_back(*unconfirmed);
    return unconfirmed;
}

Error Dialer::failure_of(const Race& race) {
    if (is_shut_down_) return {ErrorCode::cancelled, "the process is stopping"};
    const bool is_refused = race.error && race.error->code == ErrorCode::connection_refused;
    const NameCache::Entry& entry = cache_.get(race.endpoint.host, runtime_.now());
    if (!race.error || (is_refused && race.awaits_any_of(entry.addresses))) {
        return {ErrorCode::request_timed_out, "the operation timed out"};
    }
    if (is_refused && entry.has_expired(runtime_.now())) {
        return {ErrorCode::connection_reset,
                fmt::format("the DNS lookup is slow or failing, and the last known address failed: "
                            "{}",
                            race.error->detail)};
    }
    return *race.error;
}

}  // namespace ottla
