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

    std::vector<StateRange> combined;
    std::map<Rank, int> open;
    Offset from;
    for (const Edge& edge : edges) {
        if (!open.empty() && from < edge.at) {
            const auto [deliveries, state] = open.rbegin()->first;
            const bool extends = !combined.empty() && combined.back().end == from &&
                                 combined.back().state == state &&
                                 combined.back().deliveries == deliveries;
            if (!extends) combined.push_back({from, from, state, deliveries});
            combined.back().end = edge.at;
        }
        from = edge.at;
        int& count = open[edge.rank];
        count += edge.step;
        if (count == 0) open.erase(edge.rank);
    }
    return combined;
}

}  // namespace ottla::share
