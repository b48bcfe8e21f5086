// SPDX-License-Identifier: Apache-2.0
#include "controller/clocks.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "ottla/check.h"

namespace ottla::controller {
namespace {

/// The end of the year 9999.
constexpr int64_t kMaxClockMs = 253'402'300'799'999;

std::optional<WallTime> valid_time(int64_t ms) {
    if (ms < 0 || ms > kMaxClockMs) return std::nullopt;
    return WallTime{ms};
}

}  // namespace

void Clocks::heard(BrokerId voter, std::optional<WallTime> time, Instant when) {
    std::erase_if(samples_,
                  [when](const auto& one) { return when - one.second.when > kMaxSampleAge; });
    samples_[voter] = {time, when};
}

void Clocks::told(ClockReading reading, Instant when) {
    heard(reading.node, reading.time, when);
    samples_[reading.node].is_voter = false;
}

std::multimap<WallTime, BrokerId> Clocks::readings(BrokerId self, WallTime own, Instant now) const {
    std::multimap<WallTime, BrokerId> all{{own, self}};
    for (const auto& [voter, sample] : samples_) {
        const Duration age = now - sample.when;
        if (sample.time && age <= kMaxSampleAge)
            all.emplace(WallTime{sample.time->value() + (age / std::chrono::milliseconds(1))},
                        voter);
    }
    return all;
}

ClusterTime Clocks::judge(WallTime own, Instant now, size_t needed) const {
    const auto all = readings(kNoBroker, own, now);
    const auto unless_near = [own](WallTime time) {
        return std::abs(time.value() - own.value()) < kToleranceMs ? own : time;
    };
    ClusterTime time{own, unless_near(std::next(all.begin(), std::ssize(all) / 2)->first), {}};
    const auto heard = std::ranges::count_if(samples_, [now](const auto& one) {
        return one.second.is_voter && now - one.second.when <= kMaxSampleAge;
    });
    if (static_cast<size_t>(heard) >= needed) time.earliest = unless_near(all.begin()->first);
    CHECK(time.earliest <= std::min(own, time.agreed), "no clock is before the earliest");
    return time;
}

ClockSkew Clocks::worst_skew(BrokerId self, WallTime own, Instant now) const {
    const auto all = readings(self, own, now);
    const WallTime median = std::next(all.begin(), (std::ssize(all) - 1) / 2)->first;
    ClockSkew worst;
    for (const auto& [time, node] : all) {
        const int64_t ms = time.value() - median.value();
        if (std::abs(ms) >= std::max(kToleranceMs, std::abs(worst.ms))) worst = {node, ms};
    }
    return worst;
}

protocol::DescribeQuorumRequest clock_request(std::optional<ClockReading> own) {
    protocol::DescribeQuorumRequest request;
    request.ottla_clock = true;
    if (!own) return request;
    request.ottla_observer_id = own->node.value();
    request.ottla_time_ms = own->time.value();
    return request;
}

bool is_clock_request(const ControllerAsk& request) {
    constexpr size_t kMaxBytes = 64;
    if (request.key != protocol::ApiKey::describe_quorum || request.body.size() > kMaxBytes)
        return false;
    const auto decoded =
        protocol::decode<protocol::DescribeQuorumRequest>(request.body, request.version);
    return decoded && decoded->ottla_clock;
}

std::optional<ClockReading> reading_in(const ControllerAsk& request) {
    const auto decoded =
        protocol::decode<protocol::DescribeQuorumRequest>(request.body, request.version);
    const std::optional<WallTime> time = valid_time(decoded ? decoded->ottla_time_ms : -1);
    if (!time) return std::nullopt;
    return ClockReading{BrokerId{decoded->ottla_observer_id}, *time};
}

protocol::DescribeQuorumResponse clock_response(const ClusterTime& time) {
    const auto bounded = [](WallTime one) {
        return std::clamp<int64_t>(one.value(), 0, kMaxClockMs);
    };
    protocol::DescribeQuorumResponse response;
    response.ottla_time_ms = bounded(time.own);
    response.ottla_agreed_ms = bounded(time.agreed);
    if (time.earliest) response.ottla_earliest_ms = bounded(*time.earliest);
    return response;
}

std::optional<ClusterTime> read_clock_response(const protocol::DescribeQuorumResponse& response) {
    const std::optional<WallTime> own = valid_time(response.ottla_time_ms);
    const std::optional<WallTime> agreed = valid_time(response.ottla_agreed_ms);
    if (!own || !agreed) return std::nullopt;
    return ClusterTime{*own, *agreed, valid_time(response.ottla_earliest_ms)};
}

}  // namespace ottla::controller
