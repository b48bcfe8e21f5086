// SPDX-License-Identifier: Apache-2.0
// The system properties in KAFKA_OPTS by which Kafka reaches an OAuth issuer:
//
//   -Dhttp.proxyHost, -Dhttp.proxyPort, -Dhttps.proxyHost, -Dhttps.proxyPort, -Dhttp.nonProxyHosts
//   -Djavax.net.ssl.trustStore, -Djavax.net.ssl.trustStorePassword
#pragma once

#include "io/http_fetch.h"

namespace ottla::app {

io::WebDefaults java_web_options();

}  // namespace ottla::app
