// SPDX-License-Identifier: Apache-2.0
#include "features/console/recent_rates.h"

#include <chrono>
#include <cmath>
#include <cstdint>

#include "features/console/history/history_file.h"

namespace ottla::console {

RecentRates::RecentRates(const TrafficHistory& traffic,
                         const history::Recorder& recorder,
                         WallTime now)
    : traffic_(traffic), recorder_(recorder), brokers_(traffic.live_brokers()) {
    constexpr int64_t kIntervalMs = TrafficHistory::kInterval / std::chrono::milliseconds(1);
    const history::TimeSeries* const saved = node_series(history::Recorder::kLiveBrokers);
    for (size_t i = 0; i < brokers_.size(); ++i) {
        if (!std::isnan(brokers_[i])) continue;
        const WallTime time{now.value() -
                            (static_cast<int64_t>(brokers_.size() - i) * kIntervalMs)};
        if (time < recorder.started_at()) {
            brokers_[i] = 0;
        } else if (saved != nullptr) {
            brokers_[i] = saved->at(time, history::kFineStepMs);
            if (!std::isnan(brokers_[i])) saved_at_[i] = time;
        }
    }
}

const history::TimeSeries* RecentRates::node_series(const std::string& name) const {
    const auto found = recorder_.node().find(name);
    return found == recorder_.node().end() ? nullptr : &found->second;
}

void RecentRates::write_brokers(JsonWriter& out) const {
    out.open('[');
    for (const float count : brokers_)
        std::isnan(count) ? out.null() : out.number(static_cast<int64_t>(std::ceil(count)));
    out.close(']');
}

void RecentRates::write_rate(const TrafficHistory::Series& live,
                             float Rates::* rate,
                             const history::TimeSeries* saved,
                             float absent,
                             JsonWriter& out) const {
    out.open('[');
    for (size_t i = 0; i < live.size(); ++i) {
        float value = live[i].*rate;
        if (const std::optional<WallTime> time = saved_at_[i])
            value = saved == nullptr ? history::kNoValue : saved->at(*time, history::kFineStepMs);
        if (std::isnan(value)) value = absent;
        std::isnan(value) ? out.null() : out.decimal(value);
    }
    out.close(']');
}

void RecentRates::write_topic(const Uuid& id, const std::string& name, JsonWriter& out) const {
    constexpr TrafficHistory::Series kIdle{};
    const TrafficHistory::Series* const found = traffic_.series(id);
    const TrafficHistory::Series& live = found == nullptr ? kIdle : *found;
    const auto* const saved = recorder_.topics().find(name);
    // While there is a free place, the history keeps every topic that has traffic.
    const float absent =
        recorder_.topics().entries().size() < history::kMaxTopics ? 0 : history::kNoValue;
    out.open('[');
    write_rate(live, &Rates::bytes_in, saved == nullptr ? nullptr : &saved->at(0), absent, out);
    write_rate(live, &Rates::records_in, nullptr, saved == nullptr ? absent : history::kNoValue,
               out);
    write_rate(live, &Rates::bytes_out, saved == nullptr ? nullptr : &saved->at(1), absent, out);
    out.close(']');
}

void RecentRates::write_total(const TrafficHistory::Series& live,
                              bool sees_cluster,
                              JsonWriter& out) const {
    const auto saved = [&](const char* name) { return sees_cluster ? node_series(name) : nullptr; };
    out.open('[');
    write_rate(live, &Rates::bytes_in, saved("produced"), history::kNoValue, out);
    write_rate(live, &Rates::records_in, saved("records"), history::kNoValue, out);
    write_rate(live, &Rates::bytes_out, saved("consumed"), history::kNoValue, out);
    out.close(']');
}

}  // namespace ottla::console
