// SPDX-License-Identifier: Apache-2.0
// ProcessStats: what only a real process can measure: the use of its event loops, CPU, memory and descriptors. A Runtime
// on a real thread implements it, and a simulated one does not.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "ottla/runtime.h"

namespace ottla {

struct LongStepCount {
    /// A step is long if it takes more CPU time than this.
    static constexpr Duration kThreshold = std::chrono::milliseconds(10);

    uint64_t count = 0;
    Duration longest{};
};
/// By activity (ottla/activity.h).
using LongSteps = std::map<std::string_view, LongStepCount>;

/// Of one shard since the start.
struct LoopStats {
    /// A stall is an iteration of the loop, or a delay of its wake-up, of at least this length.
    static constexpr Duration kStall = std::chrono::milliseconds(100);

    Duration busy{};
    /// Sent to other shards.
    uint64_t messages = 0;
    uint64_t wakeups = 0;
    uint64_t stalls = 0;
    Duration stalled{};
    LongSteps long_steps;
};

struct ProcessUsage {
    Duration cpu{};
    uint64_t resident_bytes = 0;
    uint64_t virtual_bytes = 0;
    uint64_t open_descriptors = 0;
    uint64_t max_descriptors = 0;
    uint64_t threads = 0;
    uint64_t max_threads = 0;
    uint64_t refused_threads = 0;
    uint64_t disk_read_bytes = 0;
    uint64_t disk_written_bytes = 0;
};

class ProcessStats {
public:
    /// On the runtime's own thread.
    [[nodiscard]] virtual LoopStats loop_stats() const = 0;
    /// LoopStats::busy alone, which is cheap enough for the data path.
    [[nodiscard]] virtual Duration busy_time() const = 0;
    /// Zero for what the system does not report.
    [[nodiscard]] virtual ProcessUsage process_usage() const = 0;
    /// The space of a file system that is neither used nor available, which `df` leaves out. It may block.
    [[nodiscard]] virtual uint64_t reserved_disk_bytes(const std::string& path) const = 0;

protected:
    ~ProcessStats() = default;
};

/// Null in the simulator.
inline const ProcessStats* process_stats(const Runtime& runtime) {
    return dynamic_cast<const ProcessStats*>(&runtime);
}

}  // namespace ottla
