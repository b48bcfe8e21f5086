// SPDX-License-Identifier: Apache-2.0
#include "features/console/traffic_history.h"

#include <algorithm>
#include <cmath>
#include <span>

#include "config/node_facts.h"
#include "shard/metadata_view.h"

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
                mean.records_in += rates.records_in / static_cast<float>(count);
                mean.bytes_out += rates.bytes_out / static_cast<float>(count);
            }
        }
        if (!slices.is_over()) continue;
        co_await frontend_.runtime().yield();
        at = topics_.upper_bound(id);
    }
    co_return means;
}

float TrafficHistory::max_live_brokers(Duration span) const {
    float max = 0;
    for (const float count : std::span(live_brokers_).last(static_cast<size_t>(span / kInterval))) {
        if (std::isnan(count)) return count;
        max = std::max(max, count);
    }
    return max;
}

Task<> TrafficHistory::sample_loop() {
    const Gate::Pass pass = inside_.enter();
    Runtime& runtime = frontend_.runtime();
    Instant sampled = runtime.now();
    const broker::MetadataView& view = frontend_.services().metadata;
    size_t live = view.image().live_brokers().size();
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
        const size_t were_live = std::exchange(live, view.image().live_brokers().size());
        std::shift_left(live_brokers_.begin(), live_brokers_.end(), 1);
        live_brokers_.back() = view.image().is_alive(frontend_.services().node.id)
                                   ? static_cast<float>(std::max(were_live, live))
                                   : std::numeric_limits<float>::quiet_NaN();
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
