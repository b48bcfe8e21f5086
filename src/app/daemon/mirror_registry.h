// SPDX-License-Identifier: Apache-2.0
// Reads how a mirror reaches the schema registry of its source, from the properties of Confluent's serializers.
#pragma once

#include <string>

#include "base/properties.h"
#include "client/mirrors.h"

namespace ottla::app {

/// schema.registry.url, without a login in it.
std::string read_registry_urls(const KeyValues& properties);

/// `sasl` is the login of the connection, which the registry's may inherit. `origin` is for errors.
client::RegistryLogin read_registry_login(const std::string& origin,
                                          const KeyValues& properties,
                                          const security::SaslIdentity& sasl);

}  // namespace ottla::app
