// SPDX-License-Identifier: Apache-2.0
// How much memory this process may use: the least of the machine's and of what its control group and
// the groups above it allow (version 2: memory.max and memory.high; version 1: memory.limit_in_bytes). Read once, at
// start; nothing of it is an error, since the machine's own memory is always known.
#pragma once

#include <cstdint>
#include <string>

namespace ottla::io {

struct MemorySources {
    std::string membership = "/proc/self/cgroup";
    std::string groups = "/sys/fs/cgroup";
    uint64_t physical_bytes = 0;  ///< 0: ask the system
};

uint64_t memory_limit(const MemorySources& sources = {});

}  // namespace ottla::io
