// SPDX-License-Identifier: Apache-2.0
#include "config/cordoned.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/settings/logs.h"
#include "base/settings/quorum.h"
#include "config/log_dirs.h"

namespace ottla::broker {

bool is_same_directory(std::string_view one, std::string_view other) {
    while (one.ends_with('/')) one.remove_suffix(1);
    while (other.ends_with('/')) other.remove_suffix(1);
    return one == other;
}

bool is_cordoned(const Settings& settings, std::string_view log_dir) {
    return std::ranges::any_of(settings.list(setting::kCordonedLogDirs),
                               [log_dir](const std::string& one) {
                                   return one == "*" || is_same_directory(one, log_dir);
                               });
}

bool is_only_for_metadata(const Settings& settings, const std::string& path) {
    if (settings.find(setting::kMetadataLogDir) != path) return false;
    return std::ranges::count(settings.list(setting::kLogDirs), path) == 0 &&
           std::ranges::count(settings.list(setting::kLogDir), path) == 0;
}

bool has_metadata_log(const Settings& settings, std::string_view path) {
    const std::string own = settings.find(setting::kMetadataLogDir).value_or("");
    if (!own.empty()) return own == path;
    const auto directories = configured_log_dirs(settings);
    return !directories.empty() && directories.front() == path;
}

Status check_cordoned(const Settings& settings) {
    const auto directories = configured_log_dirs(settings);
    const auto entries = settings.list(setting::kCordonedLogDirs);
    for (const std::string& entry : entries) {
        const auto is_entry = [&entry](const auto& one) { return is_same_directory(one, entry); };
        if ((entry == "*" && entries.size() == 1) || std::ranges::any_of(directories, is_entry)) {
            continue;
        }
        return fail(ErrorCode::invalid_config,
                    fmt::format("cordoned.log.dirs: {} is not a log directory of this broker; use "
                                "entries of log.dirs ({}), or * alone for all of them",
                                entry, fmt::join(directories, ", ")));
    }
    return {};
}

}  // namespace ottla::broker
