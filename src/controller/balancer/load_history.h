// SPDX-License-Identifier: Apache-2.0
// LoadHistory: the load of each partition that the balancer plans with. It is sampled from the brokers' reports
// once per interval, and is steadier than they are:
//
//  - traffic counts once it has lasted for kWindow samples;
//  - a fall counts after kShortHold samples, but only after kLongHold if the load has fallen and come back before.
//
// Invariant: a load that swings with a period below kLongHold stays at its peak from its second rise on.
// pure
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "controller/balancer/usage.h"

namespace ottla::balancer {

/// What a partition costs: the bytes of each replica, the bytes per second that each replica writes, and those
/// that its leader exchanges with clients.
inline constexpr size_t kStored = 0;
inline constexpr size_t kWritten = 1;
inline constexpr size_t kServed = 2;
inline constexpr size_t kResources = 3;
using Load = std::array<int64_t, kResources>;

class LoadHistory {
public:
    static constexpr size_t kWindow = 9;
    static constexpr int32_t kShortHold = 30;
    /// A day and a half at the default interval.
    static constexpr int32_t kLongHold = 4320;

    struct PlannedLevel {
        int64_t value = 0;
        bool swings = false;
        bool operator==(const PlannedLevel&) const = default;
    };
    using PlannedLevels = std::array<PlannedLevel, kResources>;
    /// What a new controller needs to plan with the same loads.
    using Summary = std::map<PartitionId, PlannedLevels>;

    LoadHistory() = default;
    /// Each hold begins again.
    explicit LoadHistory(const Summary& summary);
    [[nodiscard]] Summary summary() const;

    /// With one more sample. It has an entry for each partition that exists and has had load lately.
    [[nodiscard]] LoadHistory sampled(const metadata::MetadataImage& image,
                                      const Usage& usage,
                                      Instant now,
                                      bool holds_peaks = true) const;
    /// Rounded down by under 2 %, so that the summary seldom changes.
    [[nodiscard]] Load of(const PartitionId& id) const;
    [[nodiscard]] Instant sampled_at() const { return sampled_at_; }
    /// The brokers measure traffic, but the window is not full yet.
    [[nodiscard]] bool is_warming_up() const { return has_traffic_ && samples_ <= kWindow; }

private:
    struct Level {
        void add(int64_t sample);

        int64_t value = 0;
        /// For how long the samples have been well below it, and their recent maximum.
        int32_t below = 0;
        int64_t lower = 0;
        /// What it has last fallen to, and for how long that is still remembered.
        int64_t trough = 0;
        int32_t trough_ttl = 0;
        bool swings = false;
    };
    struct Entry {
        /// The newest first.
        std::array<Load, kWindow> window{};
        std::array<Level, kResources> levels{};

        [[nodiscard]] int64_t sustained(size_t resource) const;
        [[nodiscard]] bool is_empty() const;
    };
    using Item = std::pair<PartitionId, Entry>;

    /// Sorted.
    std::vector<Item> entries_;
    Instant sampled_at_;
    size_t samples_ = 0;
    /// A broker of version 0.3 would look idle.
    bool has_traffic_ = false;
};

}  // namespace ottla::balancer
