// SPDX-License-Identifier: Apache-2.0
#include "server/connection_quota.h"

#include <fmt/format.h>

#include <algorithm>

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
    const Duration pace = pace_of(settings.number(setting::kMaxConnectionCreationRate));
    // Who waits for a turn that was given at another pace asks for a new one.
    if (std::exchange(pace_, pace) != pace) {
        turn_ = {};
        pace_changed_.notify_all();
    }
    changed_.notify_all();
}

int64_t ConnectionQuota::limit_of(const std::string& address) const {
    const auto found = overrides_.find(address);
    return found == overrides_.end() ? most_per_address_ : found->second;
}

/// Turns that nobody took are worth something for a second.
Instant ConnectionQuota::next_turn() const {
    const Instant quiet{runtime_.now().since_start - std::chrono::seconds(1)};
    return std::max(turn_, quiet) + pace_;
}

void ConnectionQuota::report_rate() {
    limits_.reached(broker::Limit::connection_rate,
                    static_cast<uint64_t>(std::chrono::seconds(1) / pace_));
}

Task<> ConnectionQuota::wait_for_turn() {
    while (pace_ != Duration::zero() && !closed_) {
        const Instant now = runtime_.now();
        turn_ = next_turn();
        if (turn_ <= now) co_return;
        report_rate();
        auto turn = runtime_.sleep_for(turn_ - now);
        auto anew = pace_changed_.wait();
        const size_t first = co_await when_any(turn, anew);
        if (first == 0) co_return;
    }
}

int64_t ConnectionQuota::capacity_for(Guests guests) const {
    if (guests == Guests::peers) return possible_;
    const int64_t unreserved = possible_ - std::min(possible_ / 10, kKeptForPeers);
    return guests == Guests::clients ? std::min(most_, unreserved) : unreserved;
}

bool ConnectionQuota::is_full(Guests guests) const { return count_ >= capacity_for(guests); }

void ConnectionQuota::report_full(Guests guests) {
    const int64_t capacity = capacity_for(guests);
    const bool is_configured = guests == Guests::clients && capacity == most_;
    limits_.reached(is_configured ? broker::Limit::max_connections : out_of_descriptors_,
                    static_cast<uint64_t>(capacity));
}

Task<Status> ConnectionQuota::admit(std::string address, Guests guests) {
    if (guests == Guests::clients) {
        auto waiting = wait_for_turn();
        co_await std::move(waiting);
    }
    if (!closed_ && is_full(guests)) report_full(guests);
    while (!closed_ && is_full(guests)) co_await changed_.wait();
    co_return take_place(address, guests);
}

Status ConnectionQuota::try_admit(const std::string& address, Guests guests, bool is_retry) {
    if (is_full(guests)) {
        if (!is_retry) report_full(guests);
        return fail(ErrorCode::would_block);
    }
    if (guests == Guests::clients && pace_ != Duration::zero()) {
        if (next_turn() > runtime_.now()) {
            if (!is_retry) report_rate();
            return fail(ErrorCode::would_block);
        }
        turn_ = next_turn();
    }
    return take_place(address, guests);
}

Status ConnectionQuota::take_place(const std::string& address, Guests guests) {
    if (closed_) return fail(ErrorCode::cancelled, "the server is stopping");
    auto& counts = counts_of(guests);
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
    return {};
}

Task<Status> ConnectionQuota::release(std::string address, Guests guests) {
    auto& counts = counts_of(guests);
    const auto here = counts.find(address);
    CHECK(here != counts.end(), "who leaves was admitted");
    if (--here->second == 0) counts.erase(here);
    --count_;
    changed_.notify_all();
    co_return Status();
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
