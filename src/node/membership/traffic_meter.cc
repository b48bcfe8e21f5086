// SPDX-License-Identifier: Apache-2.0
#include "node/membership/traffic_meter.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <tuple>
#include <utility>

#include "base/time_slice.h"
#include "ottla/workers.h"
#include "server/request_counters.h"

namespace ottla::node {

namespace {

using TrafficRows = TrafficMeter::Rates;

Task<TrafficRows> traffic_totals(server::Frontend& shard) {
    TrafficRows totals;
    TimeSlice slice(shard.runtime());
    const server::RequestCounters::Topics& topics = shard.counters().topics();
    for (auto at = topics.begin(); at != topics.end();) {
        const Uuid id = at->first;
        for (size_t i = 0; i < at->second.size(); ++i) {
            const server::TrafficCounts& counts = at->second[i];
            if (counts.bytes_in + counts.bytes_out > 0)
                totals.push_back({id, static_cast<int32_t>(i),
                                  static_cast<int64_t>(counts.bytes_in),
                                  static_cast<int64_t>(counts.bytes_out)});
        }
        if (slice.is_over()) co_await slice.yield();
        at = topics.upper_bound(id);
    }
    co_return totals;
}

TrafficRows busiest_rates(const std::vector<TrafficRows>& before,
                          const std::vector<TrafficRows>& after,
                          int64_t milliseconds) {
    std::map<std::pair<Uuid, int32_t>, std::pair<int64_t, int64_t>> gains;
    const auto add = [&gains](const TrafficRows& shard, int64_t sign) {
        for (const auto& row : shard) {
            auto& [produced, consumed] = gains[{row.topic_id, row.partition}];
            produced += sign * row.produced;
            consumed += sign * row.consumed;
        }
    };
    for (const TrafficRows& shard : after) add(shard, 1);
    for (const TrafficRows& shard : before) add(shard, -1);
    const auto rate = [milliseconds](int64_t bytes) {
        return std::max<int64_t>(bytes, 0) * 1000 / milliseconds;
    };
    TrafficRows rates;
    for (const auto& [id, gain] : gains) {
        if (gain.first > 0 || gain.second > 0)
            rates.push_back({id.first, id.second, rate(gain.first), rate(gain.second)});
    }
    std::ranges::sort(rates, {}, [](const auto& one) {
        return std::tuple(-one.produced - one.consumed, one.topic_id, one.partition);
    });
    rates.resize(std::min(rates.size(), balancer::Usage::kLargestReplicas));
    return rates;
}

}  // namespace

Task<TrafficMeter::Rates> TrafficMeter::measure(Duration interval) {
    Runtime& runtime = frontend_.runtime();
    if (runtime.now() < measured_at_ + interval) co_return rates_;
    const Duration elapsed = runtime.now() - std::exchange(measured_at_, runtime.now());
    std::vector<Rates> totals(frontend_.router().count());
    for (uint32_t shard = 0; shard < totals.size(); ++shard)
        totals[shard] = co_await frontend_.on(ShardIndex{shard}, traffic_totals);
    auto compare = [&] {
        return busiest_rates(totals_, totals, elapsed / std::chrono::milliseconds(1));
    };
    rates_ = co_await run_on_worker(runtime, compare);
    totals_ = std::move(totals);
    co_return rates_;
}

}  // namespace ottla::node
