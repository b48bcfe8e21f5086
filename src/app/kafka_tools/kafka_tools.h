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
#include "app/common/text_file.h"
#include "base/properties.h"

namespace ottla::app {

struct KafkaTool {
    std::string_view name;
    int (*run)(Arguments);
    std::string_view usage;
    /// Without its package, which has changed between Kafka's versions.
    std::string_view main_class;
};
/// The one list of the tools: the build, the packages and the image make their links from it.
std::span<const KafkaTool> kafka_tools();
/// `program`: argv[0], with its path. Null for any other name.
const KafkaTool* find_kafka_tool(std::string_view program);
/// What to tell who calls this program by the name of another of Kafka's tools; empty for any other name.
std::string unknown_kafka_tool(std::string_view program);

/// Also handles --help and --version.
int run_as(const KafkaTool& tool, std::vector<std::string> words);

int kafka_client_metrics(Arguments arguments);
int kafka_acls(Arguments arguments);
int kafka_delegation_tokens(Arguments arguments);
int kafka_topics(Arguments arguments);
int kafka_configs(Arguments arguments);
int kafka_consumer_groups(Arguments arguments);
int kafka_broker_api_versions(Arguments arguments);
int kafka_cluster(Arguments arguments);
int kafka_storage(Arguments arguments);
int kafka_console_consumer(Arguments arguments);
int kafka_console_producer(Arguments arguments);
int kafka_console_share_consumer(Arguments arguments);
int kafka_consumer_perf_test(Arguments arguments);
int kafka_delete_records(Arguments arguments);
int kafka_features(Arguments arguments);
int kafka_get_offsets(Arguments arguments);
int kafka_groups(Arguments arguments);
int kafka_leader_election(Arguments arguments);
int kafka_log_dirs(Arguments arguments);
int kafka_metadata_quorum(Arguments arguments);
int kafka_producer_perf_test(Arguments arguments);
int kafka_reassign_partitions(Arguments arguments);
int kafka_share_groups(Arguments arguments);
int kafka_streams_groups(Arguments arguments);
int kafka_transactions(Arguments arguments);
/// The commands version-mapping and feature-dependencies, which two tools have. Nothing for another.
std::optional<int> run_offline_feature_command(std::string_view command, Arguments arguments);

/// As run_parsed, with the options of Kafka's tools: --bootstrap-server, which must be given, and --command-config
/// FILE (client_file.h).
int run_kafka_tool(Arguments arguments, ReadCommand read);
/// The same for a tool whose requests controllers answer too: --bootstrap-controller may stand in (KIP-919).
int run_kafka_tool_at_any_node(Arguments arguments, ReadCommand read);

/// The same for a producer or a consumer. Its properties are those of --command-config and
/// --command-property, and may name the bootstrap servers.
using ReadClient = Result<std::unique_ptr<Command>> (*)(Arguments&, const KeyValues& properties);
int run_kafka_client(Arguments arguments, ReadClient read, PropertyUser user);
/// The file that `file_option` names, overridden by each key=value of `option`.
Result<KeyValues> take_properties(Arguments& arguments,
                                  std::string_view file_option,
                                  std::string_view option,
                                  PropertyUser user);
Result<std::string> required_option(Arguments& arguments, std::string_view name);
Result<int64_t> required_number(Arguments& arguments,
                                std::string_view name,
                                int64_t min,
                                int64_t max);
/// Reads and parses the file that `option` names. An error names the file.
template <class Content>
Result<Content> required_file(Arguments& arguments,
                              std::string_view option,
                              Result<Content> (*parse)(std::string_view)) {
    TRY(const std::string name, required_option(arguments, option));
    TRY(const std::string text, read_file_up_to(name, kMaxPlanFile));
    Result<Content> content = parse(text);
    if (!content) content.error().detail.insert(0, name + ": ");
    return content;
}
/// Broker ids or partitions, separated by commas. The error names `option`.
Result<std::vector<int32_t>> parse_numbers(std::string_view option, std::string_view text);

/// invalid_argument unless exactly one of the actions stands there; returns it.
Result<std::string_view> take_action(Arguments& arguments,
                                     std::span<const std::string_view> actions);

/// Escaped cells in columns of at least these widths, with a blank between them; the last one is not filled up.
std::string columns(std::span<const size_t> widths, std::span<const std::string> cells);
/// Every cell is padded to the width of its column, and followed by a tab.
std::string tabbed_table(const std::vector<std::vector<std::string>>& rows);

}  // namespace ottla::app
