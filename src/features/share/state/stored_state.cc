// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/stored_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/uuid.h"

namespace ottla::share {

std::string coordinator_key(const ShareKey& key) {
    return fmt::format("{}:{}:{}", key.group, to_string(key.partition.topic_id),
                       key.partition.index.value());
}

std::vector<StateRange> combine_ranges(const std::vector<StateRange>& ranges, Offset start) {
    const auto is_in_order = [end = std::max(start, Offset{0})](const StateRange& range) mutable {
        return std::exchange(end, range.end) <= range.first && range.first < range.end;
    };
    std::vector<StateRange> combined;
    if (std::ranges::all_of(ranges, is_in_order)) {
        for (const StateRange& range : ranges) append_range(combined, range);
        return combined;
    }

    using Rank = std::pair<int16_t, RecordState>;
    struct Edge {
        Offset at;
        Rank rank;
        int step;
    };
    std::vector<Edge> edges;
    for (const StateRange& range : ranges) {
        const Offset first = std::max({range.first, start, Offset{0}});
        if (first >= range.end) continue;
        edges.push_back({first, {range.deliveries, range.state}, 1});
        edges.push_back({range.end, {range.deliveries, range.state}, -1});
    }
    std::ranges::sort(edges, {}, &Edge::at);

    std::map<Rank, int> open;
    Offset from;
    for (const Edge& edge : edges) {
        if (!open.empty() && from < edge.at) {
            const auto [deliveries, state] = open.rbegin()->first;
            append_range(combined, {from, edge.at, state, deliveries});
        }
        from = edge.at;
        int& count = open[edge.rank];
        count += edge.step;
        if (count == 0) open.erase(edge.rank);
    }
    return combined;
}

void append_range(std::vector<StateRange>& ranges, const StateRange& range) {
    const bool extends = !ranges.empty() && ranges.back().end == range.first &&
                         ranges.back().state == range.state &&
                         ranges.back().deliveries == range.deliveries;
    if (!extends) ranges.push_back(range);
    ranges.back().end = range.end;
}

std::span<const StateRange> ranges_near(std::span<const StateRange> combined,
                                        Offset first,
                                        Offset end) {
    return {std::ranges::lower_bound(combined, first, {}, &StateRange::end),
            std::ranges::upper_bound(combined, end, {}, &StateRange::first)};
}

void merge_ranges(std::vector<StateRange>& combined,
                  const std::vector<StateRange>& changes,
                  Offset start) {
    combined.erase(combined.begin(),
                   std::ranges::upper_bound(combined, start, {}, &StateRange::end));
    if (!combined.empty()) combined.front().first = std::max(combined.front().first, start);
    const std::vector<StateRange> sorted = combine_ranges(changes, start);
    if (sorted.empty()) return;
    const auto affected = ranges_near(combined, sorted.front().first, sorted.back().end);
    auto next = affected.begin();
    std::vector<StateRange> merged;
    for (const StateRange& change : sorted) {
        const auto until = std::ranges::upper_bound(affected, change.end, {}, &StateRange::first);
        merged.insert(merged.end(), std::exchange(next, until), until);
        std::vector<StateRange> near{change};
        for (; !merged.empty() && merged.back().end >= change.first; merged.pop_back())
            near.push_back(merged.back());
        for (const StateRange& range : combine_ranges(near, start)) append_range(merged, range);
    }
    const auto first = combined.begin() + (affected.data() - combined.data());
    combined.insert(combined.erase(first, first + std::ssize(affected)), merged.begin(),
                    merged.end());
}

bool truncate_state(StoredState& state, Offset end) {
    const auto is_beyond = [end](const StateRange& range) { return range.end > end; };
    if (state.start <= end && std::ranges::none_of(state.ranges, is_beyond)) return false;
    for (StateRange& range : state.ranges) range.end = std::min(range.end, end);
    state.ranges = combine_ranges(state.ranges, state.start);
    state.start = std::min(state.start, end);
    state.complete_count = 0;  // The next write has the count.
    return true;
}

}  // namespace ottla::share
