// SPDX-License-Identifier: Apache-2.0
#include "server/connection_quota.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/listener_settings.h"
#include "base/settings/network.h"
#include "base/settings/quotas.h"

namespace ottla::server {

namespace {

constexpr size_t kMostAddresses = 10'000;
/// Places that clients leave to other nodes; fewer where there are few.
constexpr int64_t kKeptForPeers = 100;
constexpr int64_t kNoLimit = std::numeric_limits<int32_t>::max();

/// None a second is taken for one an hour: an administrator has to come in to end that.
Duration pace_of(int64_t per_second) {
    constexpr Duration kSlowest = std::chrono::hours(1);
    if (per_second >= kNoLimit) return Duration::zero();
    return per_second == 0 ? kSlowest : Duration(std::chrono::seconds(1)) / per_second;
}

}  // namespace

ConnectionQuota::ConnectionQuota(Runtime& runtime,
                                 const Settings& settings,
                                 broker::LimitLog& limits,
                                 int64_t possible,
                                 broker::Limit out_of_descriptors)
    : runtime_(runtime),
      limits_(limits),
      out_of_descriptors_(out_of_descriptors),
      possible_(possible),
      windows_{.count = settings.number(setting::kQuotaWindowNum),
               .span = std::chrono::seconds(settings.number(setting::kQuotaWindowSizeSeconds))},
      creations_(kMostAddresses),
      changed_(runtime),
      pace_changed_(runtime) {
    configure(settings);
}

void ConnectionQuota::configure(const Settings& settings) {
    most_ = std::min(settings.number(setting::kMaxConnections), possible_);
    most_per_address_ = settings.number(setting::kMaxConnectionsPerIp);
    overrides_ = address_limits(settings.text(setting::kMaxConnectionsPerIpOverrides))
                     .value_or(std::map<std::string, int64_t>());
    settings_ = settings;
    set_pace(pace_, settings.number(setting::kMaxConnectionCreationRate));
    for (auto& [listener, limits] : listeners_) configure_listener(listener, limits);
    changed_.notify_all();
}

ConnectionQuota::ListenerLimits& ConnectionQuota::limits_of(const std::string& listener) {
    const auto [found, is_new] = listeners_.try_emplace(listener);
    if (is_new) configure_listener(listener, found->second);
    return found->second;
}

void ConnectionQuota::configure_listener(const std::string& listener, ListenerLimits& limits) {
    const auto own = [&](std::string_view name) {
        const std::string key = listener_prefix(listener).append(name);
        return !listener.empty() && settings_.is_set(key) ? settings_.number(NumberKey(key))
                                                          : kNoLimit;
    };
    limits.max = own(setting::kMaxConnections);
    set_pace(limits.pace, own(setting::kMaxConnectionCreationRate));
}

/// Who waits for a turn that was given at another pace asks for a new one.
void ConnectionQuota::set_pace(Pace& pace, int64_t per_second) {
    const Duration interval = pace_of(per_second);
    if (std::exchange(pace.interval, interval) == interval) return;
    pace.turn = {};
    pace_changed_.notify_all();
}

int64_t ConnectionQuota::limit_of(const std::string& address) const {
    const auto found = overrides_.find(address);
    return found == overrides_.end() ? most_per_address_ : found->second;
}

/// Turns that nobody took are worth something for a second.
Instant ConnectionQuota::next_turn(const Pace& pace) const {
    const Instant quiet{runtime_.now().since_start - std::chrono::seconds(1)};
    return std::max(pace.turn, quiet) + pace.interval;
}

void ConnectionQuota::report_rate(const Pace& pace) {
    limits_.reached(broker::Limit::connection_rate,
                    static_cast<uint64_t>(std::chrono::seconds(1) / pace.interval));
}

Task<> ConnectionQuota::wait_for_turn(Pace& pace) {
    while (pace.interval != Duration::zero() && !closed_) {
        const Instant now = runtime_.now();
        pace.turn = next_turn(pace);
        if (pace.turn <= now) co_return;
        report_rate(pace);
        auto turn = runtime_.sleep_for(pace.turn - now);
        auto anew = pace_changed_.wait();
        const size_t first = co_await when_any(turn, anew);
        if (first == 0) co_return;
    }
}

int64_t ConnectionQuota::capacity_for(Guests guests) const {
    if (guests == Guests::peers) return possible_ - lent_;
    const int64_t unreserved = possible_ - lent_ - std::min(possible_ / 10, kKeptForPeers);
    return guests == Guests::clients ? std::min(most_, unreserved) : unreserved;
}

bool ConnectionQuota::is_full(Guests guests) const { return count_ >= capacity_for(guests); }

void ConnectionQuota::report_full(Guests guests) {
    const int64_t capacity = capacity_for(guests);
    const bool is_configured = guests == Guests::clients && capacity == most_;
    limits_.reached(is_configured ? broker::Limit::max_connections : out_of_descriptors_,
                    static_cast<uint64_t>(capacity));
}

bool ConnectionQuota::must_wait(const Slot& slot, bool is_silent) {
    if (is_full(slot.guests)) {
        if (!is_silent) report_full(slot.guests);
        return true;
    }
    const ListenerLimits& own = limits_of(slot.listener);
    if (own.count < own.max) return false;
    if (!is_silent) limits_.reached(broker::Limit::max_connections, static_cast<uint64_t>(own.max));
    return true;
}

Task<Status> ConnectionQuota::admit(std::string address, Slot slot) {
    co_await wait_for_turn(limits_of(slot.listener).pace);
    if (slot.guests == Guests::clients) co_await wait_for_turn(pace_);
    for (bool is_retry = false; !closed_ && must_wait(slot, is_retry); is_retry = true) {
        (void)co_await changed_.wait();
    }
    co_return take_place(address, slot);
}

Status ConnectionQuota::try_admit(const std::string& address, const Slot& slot, bool is_retry) {
    if (must_wait(slot, is_retry)) return fail(ErrorCode::would_block);
    Pace unlimited;
    const std::array paces{&limits_of(slot.listener).pace,
                           slot.guests == Guests::clients ? &pace_ : &unlimited};
    for (const Pace* const pace : paces) {
        if (pace->interval == Duration::zero() || next_turn(*pace) <= runtime_.now()) continue;
        if (!is_retry) report_rate(*pace);
        return fail(ErrorCode::would_block);
    }
    for (Pace* const pace : paces) pace->turn = next_turn(*pace);
    return take_place(address, slot);
}

Status ConnectionQuota::take_place(const std::string& address, const Slot& slot) {
    if (closed_) return fail(ErrorCode::cancelled, "the server is stopping");
    auto& counts = counts_of(slot.guests);
    int64_t& here = counts[address];
    if (here >= limit_of(address)) {
        if (here == 0) counts.erase(address);
        limits_.reached(broker::Limit::connections_per_ip, static_cast<uint64_t>(limit_of(address)));
        return fail(ErrorCode::policy_violation,
                    fmt::format("the address has reached max.connections.per.ip ({} for {})",
                                limit_of(address), address));
    }
    ++here;
    ++count_;
    ++limits_of(slot.listener).count;
    return {};
}

Task<Status> ConnectionQuota::release(std::string address, Slot slot) {
    auto& counts = counts_of(slot.guests);
    const auto here = counts.find(address);
    CHECK(here != counts.end(), "a released connection must be counted for its address");
    if (--here->second == 0) counts.erase(here);
    --count_;
    --limits_of(slot.listener).count;
    changed_.notify_all();
    co_return Status();
}

bool ConnectionQuota::lend_descriptor() {
    if (is_full(Guests::unverified_peers)) return false;
    ++lent_;
    return true;
}

void ConnectionQuota::return_descriptor() {
    CHECK(lent_ > 0, "only a lent descriptor is returned");
    --lent_;
    changed_.notify_all();
}

Duration ConnectionQuota::excess(const std::string& address, double rate) {
    RateMeter& meter = creations_[address];
    meter.record(1, runtime_.now(), windows_);
    const Duration excess = meter.time_to_reach(rate, runtime_.now(), windows_);
    if (excess > Duration()) {
        meter.record(-1, runtime_.now(), windows_);
        limits_.reached(broker::Limit::connection_rate_per_ip, static_cast<uint64_t>(rate));
    }
    return excess;
}

void ConnectionQuota::close() {
    closed_ = true;
    changed_.notify_all();
    pace_changed_.notify_all();
}

}  // namespace ottla::server
