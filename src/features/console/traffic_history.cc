// SPDX-License-Identifier: Apache-2.0
#include "features/console/traffic_history.h"

#include <algorithm>
#include <span>

namespace ottla::console {

Task<> TrafficHistory::stop() {
    stops_.notify_all();
    co_await inside_.close();
}

const TrafficHistory::Series* TrafficHistory::series(const Uuid& topic) const {
    const auto found = topics_.find(topic);
    return found == topics_.end() ? nullptr : found->second.series.get();
}

Task<std::vector<std::pair<Uuid, Rates>>> TrafficHistory::mean_rates(Duration span) const {
    const auto count = static_cast<size_t>(span / kInterval);
    std::vector<std::pair<Uuid, Rates>> means;
    server::Slices slices;
    for (auto at = topics_.begin(); at != topics_.end();) {
        const Uuid id = at->first;
        const Topic& topic = (at++)->second;
        if (topic.series && topic.last_seen - topic.last_active < count) {
            Rates& mean = means.emplace_back(id, Rates()).second;
            for (const Rates& rates : std::span(*topic.series).last(count)) {
                mean.bytes_in += rates.bytes_in / static_cast<float>(count);
                mean.bytes_out += rates.bytes_out / static_cast<float>(count);
            }
        }
        if (!slices.is_over()) continue;
        co_await frontend_.runtime().yield();
        at = topics_.upper_bound(id);
    }
    co_return means;
}

Task<> TrafficHistory::sample_loop() {
    const Gate::Pass pass = inside_.enter();
    Runtime& runtime = frontend_.runtime();
    Instant sampled = runtime.now();
    while (!inside_.is_closed()) {
        auto stopped = stops_.wait();
        (void)co_await with_deadline(runtime, stopped, sampled + kInterval);
        if (inside_.is_closed()) co_return;
        const Duration elapsed = runtime.now() - std::exchange(sampled, runtime.now());
        const server::StatsScope scope{.with_logs = false};
        const std::vector<server::TopicStats> rows = co_await server::topic_stats(frontend_, scope);
        ++sample_;
        server::Slices slices;
        for (const server::TopicStats& row : rows) {
            if (slices.is_over()) co_await runtime.yield();
            add_sample(row, elapsed);
        }
        if (topics_.size() == rows.size()) continue;
        std::erase_if(topics_, [this](const auto& one) { return one.second.last_seen != sample_; });
    }
}

void TrafficHistory::add_sample(const server::TopicStats& stats, Duration elapsed) {
    Topic& topic = topics_[stats.key.topic_id];
    const auto rate = [elapsed](uint64_t now, uint64_t before) {
        return static_cast<float>(now - std::min(now, before)) /
               std::chrono::duration<float>(elapsed).count();
    };
    const Rates rates{rate(stats.traffic.bytes_in, topic.counted.bytes_in),
                      rate(stats.traffic.records_in, topic.counted.records_in),
                      rate(stats.traffic.bytes_out, topic.counted.bytes_out)};
    topic.counted = stats.traffic;
    topic.last_seen = sample_;
    if (rates.bytes_in > 0 || rates.bytes_out > 0) {
        topic.last_active = sample_;
        if (!topic.series) topic.series = std::make_unique<Series>();
    }
    if (sample_ - topic.last_active >= kSamples) topic.series.reset();
    if (!topic.series) return;
    std::shift_left(topic.series->begin(), topic.series->end(), 1);
    topic.series->back() = rates;
}

}  // namespace ottla::console
