// SPDX-License-Identifier: Apache-2.0
// Named connections, one file each in $XDG_CONFIG_HOME/ottla/profiles (by default below ~/.config).
// A profile holds the bootstrap servers and the path of a client properties file, never a secret.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ottla/result.h"

namespace ottla::app {

struct Profile {
    std::string name;
    std::string bootstrap_servers;
    std::string command_config;  ///< empty: none
};

std::vector<std::string> profile_names();
/// The profile `name`; without one, that of $OTTLA_PROFILE or of `ottla profile use`, if there is one.
Result<std::optional<Profile>> choose_profile(std::optional<std::string> name);

}  // namespace ottla::app
