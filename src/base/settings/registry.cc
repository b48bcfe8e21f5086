// SPDX-License-Identifier: Apache-2.0
// Broker settings: the schema registry and records over HTTP.
#include "base/settings/registry.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kRegistryRows[] = {
    {kOttlaHttpLoginListeners, list, "", "", kStatic,
     "The listeners whose SASL users may log in on schema.registry.listener and "
     "ottla.rest.listener; empty means all."},
    {kOttlaHttpMaxConnections, int32, "10000", "1..", kStatic,
     "The maximum number of connections on schema.registry.listener, and on ottla.rest.listener. "
     "Each takes at most a third of the descriptors that the node has for connections."},
    {kOttlaRestListener, string, "", "", kStatic,
     "The host:port on which this broker serves records over HTTP (REST_PROXY.md); empty disables "
     "it. https://host:port uses the keys of listener.name.rest.ssl.* or else ssl.*."},
    {kSchemaCompatibilityLevel, string, "BACKWARD",
     "NONE|BACKWARD|BACKWARD_TRANSITIVE|FORWARD|FORWARD_TRANSITIVE|FULL|FULL_TRANSITIVE|none|"
     "backward|backward_transitive|forward|forward_transitive|full|full_transitive",
     kStatic,
     "The compatibility level of subjects for which the schema registry has none stored. Give all "
     "brokers the same value."},
    {kSchemaRegistryAllowAnonymous, boolean, "false", "", kStatic,
     "Whether the schema registry serves requests without credentials, as User:ANONYMOUS, although "
     "a listener has authentication."},
    {kSchemaRegistryListener, string, "", "", kStatic,
     "The host:port on which this broker serves the schema registry (SCHEMA_REGISTRY.md); empty "
     "disables it. https://host:port uses the keys of listener.name.registry.ssl.* or else ssl.*."},
};

}  // namespace

std::span<const Setting> registry_rows() { return kRegistryRows; }

}  // namespace ottla::setting
