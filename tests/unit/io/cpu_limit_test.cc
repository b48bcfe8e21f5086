// SPDX-License-Identifier: Apache-2.0
// Covers io/control_group too.
#include "io/cpu_limit.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "tests/unit/io/with_backend.h"

namespace ottla::io::test {
namespace {

/// On 16 processors, where /proc/self/cgroup is `cgroup` and /sys/fs/cgroup is `groups`.
uint32_t cpus_with(const std::map<std::string, std::string>& files) {
    const TemporaryDirectory directory;
    for (const auto& [name, text] : files) {
        const std::filesystem::path path = directory.file(name);
        std::filesystem::create_directories(path.parent_path());
        std::ofstream(path) << text << "\n";
    }
    return cpu_limit({.membership = directory.file("cgroup"),
                      .groups = directory.file("groups"),
                      .allowed_processors = 16});
}

TEST(CpuLimit, WithoutAQuotaItIsTheAllowedProcessors) {
    EXPECT_EQ(cpus_with({}), 16U);
    for (const char* quota : {"max 100000", "6400000 100000", "100000 0", "nonsense"}) {
        EXPECT_EQ(cpus_with({{"cgroup", "0::/"}, {"groups/cpu.max", quota}}), 16U) << quota;
    }
}

TEST(CpuLimit, TheSmallestQuotaOnTheWayUpCountsAndIsRoundedUp) {
    EXPECT_EQ(cpus_with({{"cgroup", "0::/pod/container"},
                         {"groups/pod/container/cpu.max", "400000 100000"},
                         {"groups/pod/cpu.max", "150000 100000"}}),
              2U);
    EXPECT_EQ(cpus_with({{"cgroup", "0::/of/the/host"}, {"groups/cpu.max", "10000 100000"}}), 1U);
}

TEST(CpuLimit, VersionOneIsReadWhereItControlsTheCpu) {
    EXPECT_EQ(cpus_with({{"cgroup", "3:cpuset:/y\n2:cpu,cpuacct:/x\n0::/"},
                         {"groups/cpu,cpuacct/cpu.cfs_quota_us", "-1"},
                         {"groups/cpu,cpuacct/cpu.cfs_period_us", "100000"},
                         {"groups/cpu,cpuacct/x/cpu.cfs_quota_us", "150000"},
                         {"groups/cpu,cpuacct/x/cpu.cfs_period_us", "50000"}}),
              3U);
}

}  // namespace
}  // namespace ottla::io::test
