// SPDX-License-Identifier: Apache-2.0
#include "io/cpu_limit.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <optional>

#include "io/control_group.h"

namespace ottla::io {
namespace {

int64_t allowed_processors() {
    // One cpu_set_t holds 1,024 processors, and the kernel refuses a mask smaller than its own.
    std::array<cpu_set_t, 8> mask{};
    if (::sched_getaffinity(0, sizeof(mask), mask.data()) != 0) {
        return ::sysconf(_SC_NPROCESSORS_ONLN);
    }
    return CPU_COUNT_S(sizeof(mask), mask.data());
}

/// Nothing without a quota, which version 2 writes as "max" and version 1 as -1.
std::optional<int64_t> quota_of(const std::string& directory) {
    int64_t quota = 0;
    int64_t period = 0;
    if (!(std::ifstream(directory + "/cpu.max") >> quota >> period)) {
        std::ifstream(directory + "/cpu.cfs_quota_us") >> quota;
        std::ifstream(directory + "/cpu.cfs_period_us") >> period;
    }
    if (quota <= 0 || period <= 0) return std::nullopt;
    return (quota - 1) / period + 1;
}

}  // namespace

uint32_t cpu_limit(const CpuSources& sources) {
    int64_t limit =
        sources.allowed_processors != 0 ? sources.allowed_processors : allowed_processors();
    for (const std::string& directory :
         control_group_directories(sources.membership, sources.groups, "cpu")) {
        limit = std::min(limit, quota_of(directory).value_or(limit));
    }
    return static_cast<uint32_t>(std::max<int64_t>(limit, 1));
}

}  // namespace ottla::io
