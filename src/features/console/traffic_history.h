// SPDX-License-Identifier: Apache-2.0
// TrafficHistory: the rates of each topic on this node over the last five minutes, for the console's charts. A topic
// costs 720 bytes while it had traffic within that time. Belongs to shard 0; stop it before it is destroyed.
#pragma once

#include <array>
#include <limits>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "server/topic_stats.h"

namespace ottla::console {

/// Per second.
struct Rates {
    float bytes_in = 0;
    float records_in = 0;
    float bytes_out = 0;
};

class TrafficHistory {
public:
    static constexpr Duration kInterval = std::chrono::seconds(5);
    static constexpr size_t kSamples = 60;

    /// Oldest first.
    using Series = std::array<Rates, kSamples>;

    explicit TrafficHistory(server::Frontend& frontend)
        : frontend_(frontend), stops_(frontend.runtime()), inside_(frontend.runtime()) {
        live_brokers_.fill(std::numeric_limits<float>::quiet_NaN());
    }

    void start() { frontend_.runtime().spawn(sample_loop()); }
    Task<> stop();
    /// Null if all its rates are zero. Valid until the caller waits.
    [[nodiscard]] const Series* series(const Uuid& topic) const;
    /// Of the topics with traffic in the last `span`, which is a multiple of kInterval.
    [[nodiscard]] Task<std::vector<std::pair<Uuid, Rates>>> mean_rates(Duration span) const;
    /// For each sample, how many brokers were not fenced at its beginning or its end: a sum needs the rates of so many.
    /// It is NaN for the samples in which this broker was not among them.
    [[nodiscard]] const std::array<float, kSamples>& live_brokers() const { return live_brokers_; }
    /// Over the last `span`; NaN if any of its samples is.
    [[nodiscard]] float max_live_brokers(Duration span) const;

private:
    struct Topic {
        server::TrafficCounts counted;
        std::unique_ptr<Series> series;
        uint64_t last_seen = 0;
        uint64_t last_active = 0;
    };

    Task<> sample_loop();
    void add_sample(const server::TopicStats& stats, Duration elapsed);

    server::Frontend& frontend_;
    std::map<Uuid, Topic> topics_;
    std::array<float, kSamples> live_brokers_{};
    uint64_t sample_ = 0;
    Event stops_;
    Gate inside_;
};

}  // namespace ottla::console
