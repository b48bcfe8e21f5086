// SPDX-License-Identifier: Apache-2.0
// Changes of settings as a command line has them.
#pragma once

#include <string_view>
#include <vector>

#include "app/common/arguments.h"
#include "client/configs.h"

namespace ottla::app {

/// Every `set` key=value and every `remove` key, in that order; invalid_argument for what is neither.
Result<std::vector<client::ConfigChange>> take_config_changes(Arguments& arguments,
                                                              std::string_view set,
                                                              std::string_view remove);

/// Kafka's `--add-config`: "a=1,b=[x,y],c=" has commas between settings, and brackets around values with commas.
Result<std::vector<client::ConfigChange>> parse_added_configs(std::string_view text);

}  // namespace ottla::app
