// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/load_history.h"

#include <algorithm>
#include <bit>
#include <map>

namespace ottla::balancer {

namespace {

int64_t rounded_level(int64_t value) {
    constexpr int kSignificantBits = 7;
    const auto bits = static_cast<uint64_t>(value);
    const auto dropped =
        static_cast<unsigned>(std::max(64 - std::countl_zero(bits) - kSignificantBits, 0));
    return static_cast<int64_t>(bits >> dropped << dropped);
}

}  // namespace

LoadHistory::LoadHistory(const Summary& summary) {
    for (const auto& [id, levels] : summary) {
        Entry& entry = entries_.emplace_back(id, Entry()).second;
        for (size_t i = 0; i < kResources; ++i)
            entry.levels[i] = {.value = levels[i].value, .swings = levels[i].swings};
    }
}

LoadHistory::Summary LoadHistory::summary() const {
    Summary all;
    for (const auto& [id, entry] : entries_) {
        PlannedLevels levels{};
        for (size_t i = 0; i < kResources; ++i)
            levels[i] = {rounded_level(entry.levels[i].value), entry.levels[i].swings};
        if (levels != PlannedLevels()) all.emplace_hint(all.end(), id, levels);
    }
    return all;
}

void LoadHistory::Level::add(int64_t sample) {
    trough_ttl = std::max(trough_ttl - 1, 0);
    if (sample >= value - (value / 10)) {
        swings = swings || (trough_ttl > 0 && sample > trough + (trough / 10));
        value = std::max(value, sample);
        below = 0;
        return;
    }
    const int32_t hold = swings ? kLongHold : kShortHold;
    // The first samples are of the way down.
    lower = ++below <= hold / 3 ? sample : std::max(lower, sample);
    if (below >= hold) *this = {.value = lower, .trough = lower, .trough_ttl = kLongHold};
}

/// The lowest mean of a third of the window, so a producer may pause for an interval or two.
int64_t LoadHistory::Entry::sustained(size_t resource) const {
    if (resource == kStored) return window.front()[kStored];
    std::array<int64_t, 3> totals{};
    constexpr size_t kSamplesPerSum = kWindow / 3;
    for (size_t i = 0; i < kWindow; ++i) totals[i / kSamplesPerSum] += window[i][resource];
    return std::ranges::min(totals) / int64_t{kSamplesPerSum};
}

bool LoadHistory::Entry::is_empty() const {
    return std::ranges::all_of(window, [](const Load& one) { return one == Load(); }) &&
           std::ranges::all_of(
               levels, [](const Level& one) { return one.value == 0 && one.trough_ttl == 0; });
}

LoadHistory LoadHistory::sampled(const metadata::MetadataImage& image,
                                 const Usage& usage,
                                 Instant now,
                                 bool holds_peaks) const {
    LoadHistory next;
    next.sampled_at_ = now;
    std::map<PartitionId, Entry> entries(entries_.begin(), entries_.end());
    for (auto& [id, entry] : entries) {
        std::shift_right(entry.window.begin(), entry.window.end(), 1);
        entry.window.front() = {};
    }
    size_t reports = 0;
    size_t with_traffic = 0;
    for (const metadata::Broker* const broker : image.live_brokers()) {
        const UsageReport* const report = usage.of(broker->id);
        if (report == nullptr) continue;
        ++reports;
        with_traffic += report->has_traffic ? 1U : 0U;
        for (const auto& replica : report->replicas) {
            Load& load =
                entries[{replica.topic_id, PartitionIndex{replica.partition}}].window.front();
            load[kStored] = std::max(load[kStored], replica.bytes);
        }
        for (const auto& traffic : report->traffic) {
            Load& load =
                entries[{traffic.topic_id, PartitionIndex{traffic.partition}}].window.front();
            load[kWritten] += traffic.produced;
            load[kServed] += traffic.produced + traffic.consumed;
        }
    }
    next.has_traffic_ = reports > 0 && with_traffic == reports;
    next.samples_ = next.has_traffic_ ? samples_ + 1 : 0;
    for (auto& [id, entry] : entries) {
        if (!holds_peaks) entry.levels = {};
        for (size_t i = 0; i < kResources; ++i) entry.levels[i].add(entry.sustained(i));
        if (!entry.is_empty() && image.topic(id.first)) next.entries_.emplace_back(id, entry);
    }
    return next;
}

Load LoadHistory::of(const PartitionId& id) const {
    const auto found = std::ranges::lower_bound(entries_, id, {}, &Item::first);
    if (found == entries_.end() || found->first != id) return {};
    const auto& levels = found->second.levels;
    Load load{};
    for (size_t i = 0; i < kResources; ++i)
        load[i] = i == kStored || has_traffic_ ? rounded_level(levels[i].value) : 0;
    return load;
}

}  // namespace ottla::balancer
