// SPDX-License-Identifier: Apache-2.0
// SendfileStats: what the responses of a process hold of its files (File::map_cached). A real
// FileSystem implements it, and a simulated one does not.
#pragma once

#include <cstdint>

namespace ottla {

struct SendfileUsage {
    uint64_t open_files = 0;
    uint64_t max_open_files = 0;
    /// Reads that were copied, because no descriptor was free for them.
    uint64_t refused_ranges = 0;
    /// Unsent bytes that were copied later, mostly because their file was removed.
    uint64_t copied_bytes = 0;
};

class SendfileStats {
public:
    [[nodiscard]] virtual SendfileUsage sendfile_usage() const = 0;

protected:
    ~SendfileStats() = default;
};

}  // namespace ottla
