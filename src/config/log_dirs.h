// SPDX-License-Identifier: Apache-2.0
// The log directories that the settings name, for checks and budgets that open none of them.
// pure
#pragma once

#include <string>
#include <vector>

#include "base/settings/logs.h"
#include "ottla/settings.h"

namespace ottla::broker {

/// log.dirs, or else log.dir. Without metadata.log.dir.
inline std::vector<std::string> configured_log_dirs(const Settings& settings) {
    const bool uses_old_name =
        !settings.is_set(setting::kLogDirs) && settings.is_set(setting::kLogDir);
    return settings.list(uses_old_name ? setting::kLogDir : setting::kLogDirs);
}

}  // namespace ottla::broker
