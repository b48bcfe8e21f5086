// SPDX-License-Identifier: Apache-2.0
// cordoned.log.dirs (KIP-1066): entries of log.dirs, or `*` for all of them, that take no new replicas.
// pure
#pragma once

#include <string>
#include <string_view>

#include "ottla/result.h"
#include "ottla/settings.h"

namespace ottla::broker {

/// Slashes at the end do not matter.
bool is_same_directory(std::string_view one, std::string_view other);
bool is_cordoned(const Settings& settings, std::string_view log_dir);
/// Such a directory takes no replicas either, because Apache Kafka looks for no topics there.
bool is_only_for_metadata(const Settings& settings, const std::string& path);
bool has_metadata_log(const Settings& settings, std::string_view path);
/// invalid_config for an entry that is no log directory.
Status check_cordoned(const Settings& settings);

}  // namespace ottla::broker
