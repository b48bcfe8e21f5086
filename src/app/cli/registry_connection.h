// SPDX-License-Identifier: Apache-2.0
// How commands reach a schema registry over HTTP: at `--schema-registry`, else at the client property
// schema.registry.url, else at the schema.registry.listener of a broker. Credentials and TLS come
// from the properties that Confluent's serializers use.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "app/cli/cli.h"
#include "client/schema_client.h"

namespace ottla::app {

inline constexpr std::string_view kRegistryOption = "--schema-registry";

/// `urls` is the value of the option: a list whose entries are tried in order.
Task<Result<std::unique_ptr<client::SchemaClient>>> connect_registry(
    Session session, std::optional<std::string> urls);

}  // namespace ottla::app
