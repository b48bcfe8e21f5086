// SPDX-License-Identifier: Apache-2.0
// RecentRates: the five minutes of a small chart, as JSON. TrafficHistory has them only since this process
// started, so the samples before that come from the saved history. A rate that neither knows is null.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "base/json_writer.h"
#include "features/console/history/recorder.h"
#include "features/console/traffic_history.h"

namespace ottla::console {

class RecentRates {
public:
    RecentRates(const TrafficHistory& traffic, const history::Recorder& recorder, WallTime now);

    /// TrafficHistory::live_brokers, with 0 for the samples before this broker's history began.
    void write_brokers(JsonWriter& out) const;
    /// Three lists: bytes in, records in and bytes out. A topic's records are not saved.
    void write_topic(const Uuid& id, const std::string& name, JsonWriter& out) const;
    /// The saved totals include every topic, so they are used only if the user `sees_cluster`.
    void write_total(const TrafficHistory::Series& live, bool sees_cluster, JsonWriter& out) const;

private:
    /// One rate. `absent` stands for the values that `saved` lacks, which may be null.
    void write_rate(const TrafficHistory::Series& live,
                    float Rates::* rate,
                    const history::TimeSeries* saved,
                    float absent,
                    JsonWriter& out) const;
    [[nodiscard]] const history::TimeSeries* node_series(const std::string& name) const;

    const TrafficHistory& traffic_;
    const history::Recorder& recorder_;
    std::array<float, TrafficHistory::kSamples> brokers_;
    /// For each sample that comes from the saved history, its time.
    std::array<std::optional<WallTime>, TrafficHistory::kSamples> saved_at_{};
};

}  // namespace ottla::console
