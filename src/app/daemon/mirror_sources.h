// SPDX-License-Identifier: Apache-2.0
// Reads how a mirror reaches its source from client properties, and from the key files that they name.
// A broker does so at startup, and later reloads the same files, so no request makes it read a file.
#pragma once

#include <string>

#include "app/common/configuration.h"

namespace ottla::app {

/// HOST:PORT,... from any form that bootstrap.servers allows.
Result<std::string> read_mirror_address(std::string_view servers);
/// For client::MirrorLogin::decode. `origin` is for errors. A login `for_request` gets the keys of an AWS
/// profile by value, and a broker's own one reads them again when they change.
Result<std::string> read_mirror_login(const std::string& origin,
                                      const KeyValues& properties,
                                      bool for_request);

/// Turns `of_mirrors` into the settings of base/mirror_settings.h. invalid_config names the mistake.
Status load_mirror_sources(Configured& configured);

}  // namespace ottla::app
