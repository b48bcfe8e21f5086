// SPDX-License-Identifier: Apache-2.0
// Kafka's own tools, for scripts, health checks and init containers that call them: this program under one of
// their names, `kafka-topics` for instance, with or without `.sh`. Flags and output are Kafka's as far as
// scripts use them; a flag that is not known is refused by name.
//
// On purpose otherwise: a failure is told on standard error and in the exit code, also where Kafka's
// consumer-groups tool prints it among its output and exits with 0.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "app/cli/cli.h"

namespace ottla::app {

struct KafkaTool {
    std::string_view name;
    int (*run)(Arguments);
    std::string_view usage;
};
/// `program`: argv[0], with its path. Null for any other name.
const KafkaTool* find_kafka_tool(std::string_view program);
/// What to tell who calls this program by the name of another of Kafka's tools; empty for any other name.
std::string unknown_kafka_tool(std::string_view program);

int kafka_acls(Arguments arguments);
int kafka_delegation_tokens(Arguments arguments);
int kafka_topics(Arguments arguments);
int kafka_configs(Arguments arguments);
int kafka_consumer_groups(Arguments arguments);
int kafka_broker_api_versions(Arguments arguments);
int kafka_cluster(Arguments arguments);
int kafka_storage(Arguments arguments);

/// As run_parsed, with the options of Kafka's tools: --bootstrap-server, which must be given, and --command-config
/// FILE (client_file.h).
int run_kafka_tool(Arguments arguments, ReadCommand read);
/// The same for a tool whose requests controllers answer too: --bootstrap-controller may stand in (KIP-919).
int run_kafka_tool_at_any_node(Arguments arguments, ReadCommand read);

/// invalid_argument unless exactly one of the actions stands there; returns it.
Result<std::string_view> take_action(Arguments& arguments,
                                     std::span<const std::string_view> actions);

/// Cells in columns of at least these widths, with a blank between them; the last one is not filled up.
std::string columns(std::span<const size_t> widths, std::span<const std::string> cells);

}  // namespace ottla::app
