// SPDX-License-Identifier: Apache-2.0
// The settings in environment variables, as the container images of Kafka name them:
//
//   KAFKA_LOG_DIRS          log.dirs; `_` is a dot, `__` an underscore, `___` a dash
//   KAFKA_CFG_LOG_DIRS      the same in Bitnami's image, where SASL_SSL and SASL_PLAINTEXT keep
//                           their underscore. The form without CFG_ wins.
//   KAFKA_TLS_CLIENT_AUTH   Bitnami's ssl.client.auth; KAFKA_TLS_NAME_CLIENT_AUTH for one listener
//   CLUSTER_ID              cluster.id; also KAFKA_CLUSTER_ID and KAFKA_KRAFT_CLUSTER_ID
//
// The images write these values into a properties file, so backslashes are escapes. Ottla's own
// settings (KAFKA_OTTLA_*) are literal. Variables that steer the JVM are left out.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/properties.h"

namespace ottla::app {

struct EnvironmentSettings {
    KeyValues values;                          ///< sorted by key
    std::map<std::string, std::string> names;  ///< of the variables, by key
    std::vector<std::string> warnings;
};

/// `of_file`: the settings that the variables override. invalid_config names a variable with a malformed escape.
Result<EnvironmentSettings> from_environment(const std::map<std::string, std::string>& environment,
                                             const KeyValues& of_file = {});

/// The variables of this process.
std::map<std::string, std::string> environment_variables();

}  // namespace ottla::app
