// SPDX-License-Identifier: Apache-2.0
// cordoned.log.dirs (KIP-1066): entries of log.dirs, or `*` for all of them, that take no new replicas.
// pure
#pragma once

#include <string_view>

#include "ottla/result.h"
#include "ottla/settings.h"

namespace ottla::broker {

bool is_cordoned(const Settings& settings, std::string_view log_dir);
/// invalid_config for an entry that is no log directory.
Status check_cordoned(const Settings& settings);

}  // namespace ottla::broker
