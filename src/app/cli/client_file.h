// SPDX-License-Identifier: Apache-2.0
// What Kafka's clients read from a file to reach a protected cluster (--command-config): security.protocol,
// sasl.* and ssl.*. Without sasl.jaas.config the login is KafkaClient of the JAAS file that KAFKA_OPTS names.
// property_rules.h says what happens to the other keys.
#pragma once

#include <string>

#include "app/cli/property_rules.h"
#include "base/properties.h"
#include "client/connection.h"

namespace ottla::app {

Result<KeyValues> read_properties_file(const std::string& name);
/// The properties of `file`, overridden by the key=value of `overrides`, with their references to
/// config.providers replaced. Each is checked for `user`; warnings are printed. Both name the line.
Result<KeyValues> read_checked_properties(const std::optional<std::string>& file,
                                          const std::vector<std::string>& overrides,
                                          PropertyUser user);
/// `name` is for errors.
Result<client::ConnectionOptions> connection_options(const std::string& name, KeyValues values);

}  // namespace ottla::app
