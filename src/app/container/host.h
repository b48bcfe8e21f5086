// SPDX-License-Identifier: Apache-2.0
// What the image's configuration needs to know about the container around it. Tests fill it by
// hand; this_container.h reads it from the system. pure
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "ottla/result.h"

namespace ottla::app::container {

using Environment = std::map<std::string, std::string>;

struct Mount {
    std::string path;
    /// False for the root file system, a tmpfs at /tmp, and a volume that the engine made because the image
    /// declares it: such data does not outlive `docker compose down`.
    bool is_from_user = false;
    bool is_writable = true;
    bool operator==(const Mount&) const = default;
};

/// What the user that runs the broker must have access to.
struct UsedPaths {
    std::vector<std::string> log_directories;
    /// Words in the settings that look like paths: key stores and keytabs are read again later.
    std::vector<std::string> inputs;
    std::string audit_file;
};

struct Host {
    std::string name;
    /// The engine runs in a virtual machine or rootless, so that programs on the user's machine
    /// cannot reach the container's own address.
    bool is_unreachable = false;
    /// Of directories only.
    std::vector<Mount> mounts;
    std::function<Result<std::string>(const std::string& path)> read;
    /// The names in a directory; empty if it cannot be read.
    std::function<std::vector<std::string>(const std::string& path)> list;
    /// Whether this process can write in the directory, or create it.
    std::function<bool(const std::string& path)> can_write;
};

}  // namespace ottla::app::container
