// SPDX-License-Identifier: Apache-2.0
#include "io/control_group.h"

#include <fmt/format.h>

#include <fstream>

namespace ottla::io {
namespace {

void add_with_parents(const std::string& root,
                      std::string path,
                      std::vector<std::string>& directories) {
    while (true) {
        while (path.ends_with('/')) path.pop_back();
        directories.push_back(root + path);
        if (path.empty()) return;
        path.resize(path.contains('/') ? path.rfind('/') : 0);
    }
}

}  // namespace

std::vector<std::string> control_group_directories(const std::string& membership,
                                                   const std::string& mount,
                                                   std::string_view controller) {
    std::vector<std::string> directories;
    std::ifstream lines(membership);
    // Each line is "hierarchy:controllers:path"; that of version 2 has no controllers.
    for (std::string line; std::getline(lines, line);) {
        const size_t first = line.find(':');
        const size_t second = first == std::string::npos ? first : line.find(':', first + 1);
        if (second == std::string::npos) continue;
        const std::string controllers = line.substr(first + 1, second - first - 1);
        const std::string path = line.substr(second + 1);
        if (controllers.empty()) {
            add_with_parents(mount, path, directories);
            add_with_parents(mount + "/unified", path, directories);
        } else if (fmt::format(",{},", controllers).contains(fmt::format(",{},", controller))) {
            add_with_parents(fmt::format("{}/{}", mount, controller), path, directories);
            // Controllers that share a hierarchy are mounted as "cpu,cpuacct", not always with links.
            if (controllers != controller) {
                add_with_parents(fmt::format("{}/{}", mount, controllers), path, directories);
            }
        }
    }
    return directories;
}

}  // namespace ottla::io
