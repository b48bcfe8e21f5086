// SPDX-License-Identifier: Apache-2.0
// How many processors this process can keep busy: those of its affinity mask, which includes a
// cpuset, but no more than the CPU quota of its control groups, rounded up. Read once, at startup.
#pragma once

#include <cstdint>
#include <string>

namespace ottla::io {

struct CpuSources {
    std::string membership = "/proc/self/cgroup";
    std::string groups = "/sys/fs/cgroup";
    uint32_t allowed_processors = 0;  ///< 0: ask the system
};

/// At least 1.
uint32_t cpu_limit(const CpuSources& sources = {});

}  // namespace ottla::io
