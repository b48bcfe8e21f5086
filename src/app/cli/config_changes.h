// SPDX-License-Identifier: Apache-2.0
// Changes of settings as a command line has them.
#pragma once

#include <string_view>
#include <vector>

#include "app/cli/cli.h"
#include "client/configs.h"

namespace ottla::app {

/// Every `set` key=value and every `remove` key, in that order; invalid_argument for what is neither.
Result<std::vector<client::ConfigChange>> take_config_changes(Arguments& arguments,
                                                              std::string_view set,
                                                              std::string_view remove);

/// Kafka's `--add-config`: "a=1,b=[x,y],c=" has commas between settings, and brackets around values with commas.
Result<std::vector<client::ConfigChange>> parse_added_configs(std::string_view text);

/// As client::alter_configs, but removing a setting that does not exist is an error: brokers accept
/// that, and a mistyped name would leave the real one in force.
Task<Status> change_configs(Session session,
                            client::ConfigOf what,
                            std::string name,
                            std::vector<client::ConfigChange> changes);

/// The groups or client metrics subscriptions that have settings of their own.
Task<Result<std::vector<std::string>>> configured_names(Session session, client::ConfigOf what);

}  // namespace ottla::app
