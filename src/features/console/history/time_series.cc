// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/time_series.h"

#include <bit>
#include <functional>
#include <numeric>

#include "protocol/wire.h"

namespace ottla::console::history {

namespace {

constexpr float kPeakDecay = 0.999F;

float sum_of(const std::vector<float>& values) {
    return std::accumulate(values.begin(), values.end(), 0.0F);
}

}  // namespace

template <int64_t Size>
void TimeSeries::Ring<Size>::write(protocol::Writer& out) const {
    out.int64(last_);
    out.int32(samples_);
    for (const float value : values_) out.uint32(std::bit_cast<uint32_t>(value));
}

template <int64_t Size>
void TimeSeries::Ring<Size>::read(protocol::Reader& in) {
    last_ = in.int64();
    samples_ = in.int32();
    if (last_ < 0 || last_ > INT64_MAX / 2 || samples_ < 0 || samples_ > INT32_MAX / 2)
        in.fail("a step is out of range");
    for (float& value : values_) {
        value = std::bit_cast<float>(in.uint32());
        if (std::isinf(value)) in.fail("a value is infinite");
    }
}

void TimeSeries::write(protocol::Writer& out) const {
    fine_.write(out);
    coarse_.write(out);
}

void TimeSeries::read(protocol::Reader& in) {
    fine_.read(in);
    coarse_.read(in);
}

void TopSeries::admit(const Sample& sample) {
    std::vector<std::string> ranked = names();
    const bool is_full = entries_.size() == max_names_;
    const float needed = is_full ? 2 * entries_.at(ranked.back()).peak : -1;
    std::multimap<float, const Sample::value_type*, std::greater<>> candidates;
    for (const auto& one : sample) {
        if (sum_of(one.second) > needed && !entries_.contains(one.first))
            candidates.emplace(sum_of(one.second), &one);
    }
    for (const auto& [value, one] : candidates) {
        if (entries_.size() == max_names_) {
            if (ranked.empty() || value <= 2 * entries_.at(ranked.back()).peak) break;
            entries_.erase(ranked.back());
            ranked.pop_back();
        }
        entries_[one->first].series.resize(one->second.size());
    }
}

void TopSeries::add(WallTime time, const Sample& sample) {
    std::erase_if(entries_, [time](const auto& one) {
        return time.value() - one.second.seen_at.value() > kDayMs;
    });
    for (auto& [name, entry] : entries_)
        entry.peak =
            std::max(entry.peak * kPeakDecay, sample.contains(name) ? sum_of(sample.at(name)) : 0);
    admit(sample);
    for (auto& [name, entry] : entries_) {
        const auto found = sample.find(name);
        for (size_t i = 0; i < entry.series.size(); ++i)
            entry.series[i].add(time, found == sample.end() ? absent_ : found->second.at(i),
                                summary_);
        if (found == sample.end()) continue;
        entry.peak = std::max(entry.peak, sum_of(found->second));
        entry.seen_at = time;
    }
}

const std::vector<TimeSeries>* TopSeries::find(const std::string& name) const {
    const auto found = entries_.find(name);
    return found == entries_.end() ? nullptr : &found->second.series;
}

std::vector<std::string> TopSeries::names() const {
    std::multimap<float, const std::string*, std::greater<>> by_peak;
    for (const auto& [name, entry] : entries_) by_peak.emplace(entry.peak, &name);
    std::vector<std::string> ranked;
    ranked.reserve(by_peak.size());
    for (const auto& [peak, name] : by_peak) ranked.push_back(*name);
    return ranked;
}

}  // namespace ottla::console::history
