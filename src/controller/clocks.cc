// SPDX-License-Identifier: Apache-2.0
#include "controller/clocks.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <string>

#include "base/numbers.h"
#include "ottla/check.h"

namespace ottla::controller {
namespace {

constexpr const char* kClockTopic = "__ottla_clock";
/// The end of the year 9999.
constexpr int64_t kMaxClockMs = 253'402'300'799'999;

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
    request.topics.push_back({kClockTopic, {{0}}});
    if (own) request.topics.push_back({std::to_string(own->time.value()), {{own->node.value()}}});
    return request;
}

bool is_clock_request(const ControllerAsk& request) {
    constexpr size_t kMaxBytes = 64;
    if (request.key != protocol::ApiKey::describe_quorum || request.body.size() > kMaxBytes)
        return false;
    const auto decoded =
        protocol::decode<protocol::DescribeQuorumRequest>(request.body, request.version);
    return decoded && !decoded->topics.empty() && decoded->topics.front().topic_name == kClockTopic;
}

std::optional<ClockReading> reading_in(const ControllerAsk& request) {
    const auto decoded =
        protocol::decode<protocol::DescribeQuorumRequest>(request.body, request.version);
    if (!decoded || decoded->topics.size() != 2 || decoded->topics.back().partitions.size() != 1)
        return std::nullopt;
    const auto ms = whole_number<int64_t>(decoded->topics.back().topic_name);
    if (!ms || *ms < 0 || *ms > kMaxClockMs) return std::nullopt;
    return ClockReading{BrokerId{decoded->topics.back().partitions.front().partition_index},
                        WallTime{*ms}};
}

protocol::DescribeQuorumResponse clock_response(const ClusterTime& time) {
    protocol::DescribeQuorumResponse response;
    auto& topic = response.topics.emplace_back();
    topic.topic_name = kClockTopic;
    auto& state = topic.partitions.emplace_back().current_voters.emplace_back();
    state.last_fetch_timestamp = time.own.value();
    state.last_caught_up_timestamp = time.agreed.value();
    state.log_end_offset = time.earliest.value_or(kNoTimestamp).value();
    return response;
}

std::optional<ClusterTime> read_clock_response(const protocol::DescribeQuorumResponse& response) {
    if (response.topics.size() != 1 || response.topics.front().topic_name != kClockTopic ||
        response.topics.front().partitions.size() != 1)
        return std::nullopt;
    const auto& states = response.topics.front().partitions.front().current_voters;
    if (states.size() != 1) return std::nullopt;
    const auto bounded = [](int64_t ms) {
        return WallTime{std::clamp<int64_t>(ms, 0, kMaxClockMs)};
    };
    ClusterTime time{bounded(states.front().last_fetch_timestamp),
                     bounded(states.front().last_caught_up_timestamp),
                     {}};
    if (states.front().log_end_offset >= 0) time.earliest = bounded(states.front().log_end_offset);
    return time;
}

}  // namespace ottla::controller
