// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/kafka_tools.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "app/cli/client_file.h"
#include "app/cli/usage.h"
#include "app/common/environment.h"
#include "app/container/this_container.h"
#include "app/kafka_tools/tool_usage.h"
#include "base/printable.h"

namespace ottla::app {

namespace {

constexpr std::array kTools = {
    KafkaTool{"kafka-acls", kafka_acls, kKafkaAclsUsage},
    KafkaTool{"kafka-delegation-tokens", kafka_delegation_tokens, kKafkaDelegationTokensUsage},
    KafkaTool{"kafka-topics", kafka_topics, kKafkaTopicsUsage},
    KafkaTool{"kafka-configs", kafka_configs, kKafkaConfigsUsage},
    KafkaTool{"kafka-consumer-groups", kafka_consumer_groups, kKafkaConsumerGroupsUsage},
    KafkaTool{"kafka-broker-api-versions", kafka_broker_api_versions, kKafkaBrokerApiVersionsUsage},
    KafkaTool{"kafka-cluster", kafka_cluster, kKafkaClusterUsage},
    KafkaTool{"kafka-storage", kafka_storage, kKafkaStorageUsage},
    KafkaTool{"kafka-console-consumer", kafka_console_consumer, kKafkaConsoleConsumerUsage},
    KafkaTool{"kafka-console-producer", kafka_console_producer, kKafkaConsoleProducerUsage},
    KafkaTool{"kafka-console-share-consumer", kafka_console_share_consumer,
              kKafkaConsoleShareConsumerUsage},
    KafkaTool{"kafka-consumer-perf-test", kafka_consumer_perf_test, kKafkaConsumerPerfTestUsage},
    KafkaTool{"kafka-delete-records", kafka_delete_records, kKafkaDeleteRecordsUsage},
    KafkaTool{"kafka-features", kafka_features, kKafkaFeaturesUsage},
    KafkaTool{"kafka-get-offsets", kafka_get_offsets, kKafkaGetOffsetsUsage},
    KafkaTool{"kafka-groups", kafka_groups, kKafkaGroupsUsage},
    KafkaTool{"kafka-leader-election", kafka_leader_election, kKafkaLeaderElectionUsage},
    KafkaTool{"kafka-log-dirs", kafka_log_dirs, kKafkaLogDirsUsage},
    KafkaTool{"kafka-metadata-quorum", kafka_metadata_quorum, kKafkaMetadataQuorumUsage},
    KafkaTool{"kafka-producer-perf-test", kafka_producer_perf_test, kKafkaProducerPerfTestUsage},
    KafkaTool{"kafka-reassign-partitions", kafka_reassign_partitions,
              kKafkaReassignPartitionsUsage},
    KafkaTool{"kafka-share-groups", kafka_share_groups, kKafkaShareGroupsUsage},
    KafkaTool{"kafka-streams-groups", kafka_streams_groups, kKafkaStreamsGroupsUsage},
    KafkaTool{"kafka-transactions", kafka_transactions, kKafkaTransactionsUsage},
};

/// Kafka's clients accept the syntax of a listener too: PLAINTEXT://kafka:9092.
std::string without_listener_names(std::string_view servers) {
    std::vector<std::string> addresses = split_list(servers);
    for (std::string& address : addresses) {
        const size_t scheme = address.find("://");
        if (scheme != std::string::npos) address.erase(0, scheme + 3);
    }
    return fmt::to_string(fmt::join(addresses, ","));
}

/// In the container of a ZooKeeper-mode broker, --zookeeper means that broker.
Result<std::optional<std::string>> take_servers(Arguments& arguments, std::string_view option) {
    TRY(auto servers, arguments.option(option));
    if (servers || !container::is_in_image()) return servers;
    TRY(const auto zookeeper, arguments.option("--zookeeper"));
    if (!zookeeper) return std::nullopt;
    const auto variables = environment_variables();
    if (!variables.contains("KAFKA_ZOOKEEPER_CONNECT") && !variables.contains("KAFKA_LISTENERS") &&
        !variables.contains("KAFKA_CFG_ZOOKEEPER_CONNECT")) {
        return fail(ErrorCode::invalid_argument,
                    "--zookeeper works only in the broker's own container, because Ottla does not "
                    "register in ZooKeeper; use --bootstrap-server HOST:PORT");
    }
    return container::local_broker_address();
}

Result<SessionOptions> take_options(Arguments& arguments,
                                    std::string_view bootstrap_option,
                                    const KeyValues& properties = {}) {
    TRY(auto servers, take_servers(arguments, bootstrap_option));
    if (const std::string* listed = find_property(properties, "bootstrap.servers");
        !servers && listed != nullptr)
        servers = *listed;
    if (!servers) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} HOST:PORT must be given", bootstrap_option));
    }
    SessionOptions options;
    TRY(options.bootstrap, client::parse_bootstrap(without_listener_names(*servers)));
    // Init containers start beside the broker, and rely on Java's default.api.timeout.ms.
    if (container::is_in_image()) options.wait = std::chrono::seconds(60);
    TRY(const auto file, arguments.option("--command-config"));
    if (file) {
        TRY(options.connection, read_client_file(*file));
        options.command_config = *file;
    }
    TRY(const auto timeout, arguments.number("--timeout", 1, 86'400'000));
    if (timeout) options.timeout = std::chrono::milliseconds(*timeout);
    return options;
}

}  // namespace

namespace {

std::string_view tool_name(std::string_view program) {
    program.remove_prefix(program.rfind('/') + 1);
    if (program.ends_with(".sh")) program.remove_suffix(3);
    return program;
}

}  // namespace

std::string unknown_kafka_tool(std::string_view program) {
    const std::string_view name = tool_name(program);
    if (!name.starts_with("kafka-") || find_kafka_tool(program) != nullptr) return {};
    std::vector<std::string_view> known;
    for (const KafkaTool& tool : kTools) known.push_back(tool.name);
    return fmt::format(
        "ottla does not implement {} (it implements {}); Apache Kafka's own tool of that name "
        "works with Ottla",
        name, fmt::join(known, ", "));
}

std::span<const KafkaTool> kafka_tools() { return kTools; }

const KafkaTool* find_kafka_tool(std::string_view program) {
    program = tool_name(program);
    const auto* found = std::ranges::find(kTools, program, &KafkaTool::name);
    return found == kTools.end() ? nullptr : found;
}

int run_kafka_tool(Arguments arguments, ReadCommand read) {
    const auto options = take_options(arguments, "--bootstrap-server");
    if (!options) return complain(options.error());
    return run_read(*options, std::move(arguments), read);
}

int run_kafka_tool_at_any_node(Arguments arguments, ReadCommand read) {
    constexpr std::string_view kController = "--bootstrap-controller";
    const bool names_controller = Arguments(arguments).flag_or_option(kController).has_value();
    if (!names_controller) return run_kafka_tool(std::move(arguments), read);
    auto options = take_options(arguments, kController);
    if (!options) return complain(options.error());
    options->is_of_controllers = true;
    return run_read(*options, std::move(arguments), read);
}

Result<KeyValues> take_properties(Arguments& arguments,
                                  std::string_view file_option,
                                  std::string_view option) {
    KeyValues values;
    TRY(const auto file, arguments.option(file_option));
    if (file) {
        TRY(values, read_properties_file(*file));
    }
    for (const std::string& text : arguments.option_words(option)) {
        const size_t equals = std::min(text.find('='), text.size());
        const std::string key = text.substr(0, equals);
        std::erase_if(values, [&key](const auto& entry) { return entry.first == key; });
        values.emplace_back(key, text.substr(std::min(equals + 1, text.size())));
    }
    return values;
}

int run_kafka_client(Arguments arguments, ReadClient read) {
    const auto run = [&]() -> Result<int> {
        TRY(const KeyValues properties,
            take_properties(arguments, "--command-config", "--command-property"));
        TRY(const auto command, read(arguments, properties));
        TRY(SessionOptions options, take_options(arguments, "--bootstrap-server", properties));
        TRY(options.connection, connection_options("client properties", properties));
        // Java's default.api.timeout.ms and max.block.ms.
        options.timeout = std::chrono::seconds(60);
        TRY_STATUS(arguments.finish());
        return run_session(options, *command);
    };
    const Result<int> code = run();
    return code ? *code : complain(code.error());
}

Result<std::string> required_option(Arguments& arguments, std::string_view name) {
    TRY(auto value, arguments.option(name));
    if (!value) return usage_error(fmt::format("{} is required", name));
    return *std::move(value);
}

Result<int64_t> required_number(Arguments& arguments,
                                std::string_view name,
                                int64_t min,
                                int64_t max) {
    TRY(const auto value, arguments.number(name, min, max));
    if (!value) return usage_error(fmt::format("{} is required", name));
    return *value;
}

Result<std::vector<int32_t>> parse_numbers(std::string_view option, std::string_view text) {
    std::vector<int32_t> numbers;
    for (const std::string& item : split_list(text)) {
        const auto number = parse_node_id(item);
        if (!number)
            return usage_error(
                fmt::format("{} {}: must be numbers, separated by commas", option, text));
        numbers.push_back(*number);
    }
    return numbers;
}

std::string tabbed_table(const std::vector<std::vector<std::string>>& rows) {
    std::vector<size_t> widths(rows.front().size());
    for (const auto& row : rows) {
        for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
    }
    std::string text;
    for (const auto& row : rows) {
        for (size_t i = 0; i < row.size(); ++i)
            text += fmt::format("{:<{}}\t", printable(row[i], SIZE_MAX), widths[i]);
        text += "\n";
    }
    return text;
}

Result<std::string_view> take_action(Arguments& arguments,
                                     std::span<const std::string_view> actions) {
    std::vector<std::string_view> taken;
    for (const std::string_view action : actions) {
        if (arguments.flag(action)) taken.push_back(action);
    }
    if (taken.size() == 1) return taken.front();
    return fail(ErrorCode::invalid_argument,
                fmt::format("exactly one of {} must be given", fmt::join(actions, ", ")));
}

std::string columns(std::span<const size_t> widths, std::span<const std::string> cells) {
    std::string line;
    for (size_t i = 0; i + 1 < cells.size(); ++i) {
        line += fmt::format("{:<{}} ", cells[i], widths[i]);
    }
    return line + cells.back();
}

}  // namespace ottla::app
