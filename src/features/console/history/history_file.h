// SPDX-License-Identifier: Apache-2.0
// The format of .ottla-console-history (docs/FORMATS.md): a copy of what history::Recorder has in memory.
//
// Invariant: whatever `decode_history` accepts is within the recorder's bounds.
// pure
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "features/console/history/cluster_events.h"
#include "features/console/history/time_series.h"
#include "ottla/buffer.h"
#include "ottla/result.h"

namespace ottla::console::history {

inline constexpr std::string_view kHistoryFile = ".ottla-console-history";
inline constexpr size_t kMaxHistoryFileBytes = 10UZ * 1024 * 1024;
inline constexpr size_t kMaxTopics = 250;
inline constexpr size_t kMaxGroups = 500;
inline constexpr size_t kMaxGroupIdBytes = 1000;

struct SavedHistory {
    std::string cluster_id;
    BrokerId broker = kNoBroker;
    WallTime started_at{0};
    std::map<std::string, TimeSeries> node{};
    TopSeries::Entries topics{};
    TopSeries::Entries groups{};
    std::vector<ClusterEvent> events{};
    /// EventLog::faults.
    std::set<std::string> faults{};
};

Buffer encode_history(const SavedHistory& history);
/// It fails for a corrupt file, and for another version.
Result<SavedHistory> decode_history(const Buffer& bytes);

}  // namespace ottla::console::history
