// SPDX-License-Identifier: Apache-2.0
// What Kafka's clients read from a file to reach a protected cluster (--command-config): security.protocol,
// sasl.* and ssl.*. Without sasl.jaas.config the login is KafkaClient of the JAAS file that KAFKA_OPTS names.
// config.providers and client.id apply, and other keys are ignored.
#pragma once

#include <string>

#include "base/properties.h"
#include "client/connection.h"

namespace ottla::app {

/// invalid_config and invalid_argument name the file and the setting.
Result<client::ConnectionOptions> read_client_file(const std::string& name);
/// Its two steps. `name` is for errors.
Result<KeyValues> read_properties_file(const std::string& name);
Result<client::ConnectionOptions> connection_options(const std::string& name, KeyValues properties);

}  // namespace ottla::app
