// SPDX-License-Identifier: Apache-2.0
// Finds the control groups (version 1 and 2) whose limits apply to this process.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ottla::io {

/// The directories of the process's group and of all groups above it, for a controller such as
/// "memory". `membership` is /proc/self/cgroup, and `mount` is /sys/fs/cgroup. Some may not exist:
/// in a container, the path may be the host's while the mounted root is the container's own group.
std::vector<std::string> control_group_directories(const std::string& membership,
                                                   const std::string& mount,
                                                   std::string_view controller);

}  // namespace ottla::io
