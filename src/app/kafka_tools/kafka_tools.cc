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
#include "base/version.h"

namespace ottla::app {

namespace {

/// `run_as` has handled the classes that exist.
int kafka_run_class(Arguments arguments) {
    const auto name = arguments.word();
    if (const Status finished = arguments.finish(); !name && !finished)
        return complain(finished.error());
    return complain({ErrorCode::invalid_argument,
                     fmt::format("cannot run {}: there is no Java, only the main classes of the "
                                 "tools that `ottla help tools` lists",
                                 name.value_or(""))});
}

constexpr std::array kTools = {
    KafkaTool{"kafka-acls", kafka_acls, kKafkaAclsUsage, "AclCommand"},
    KafkaTool{"kafka-delegation-tokens", kafka_delegation_tokens, kKafkaDelegationTokensUsage,
              "DelegationTokenCommand"},
    KafkaTool{"kafka-topics", kafka_topics, kKafkaTopicsUsage, "TopicCommand"},
    KafkaTool{"kafka-configs", kafka_configs, kKafkaConfigsUsage, "ConfigCommand"},
    KafkaTool{"kafka-consumer-groups", kafka_consumer_groups, kKafkaConsumerGroupsUsage,
              "ConsumerGroupCommand"},
    KafkaTool{"kafka-broker-api-versions", kafka_broker_api_versions, kKafkaBrokerApiVersionsUsage,
              "BrokerApiVersionsCommand"},
    KafkaTool{"kafka-cluster", kafka_cluster, kKafkaClusterUsage, "ClusterTool"},
    KafkaTool{"kafka-storage", kafka_storage, kKafkaStorageUsage, "StorageTool"},
    KafkaTool{"kafka-console-consumer", kafka_console_consumer, kKafkaConsoleConsumerUsage,
              "ConsoleConsumer"},
    KafkaTool{"kafka-console-producer", kafka_console_producer, kKafkaConsoleProducerUsage,
              "ConsoleProducer"},
    KafkaTool{"kafka-console-share-consumer", kafka_console_share_consumer,
              kKafkaConsoleShareConsumerUsage, "ConsoleShareConsumer"},
    KafkaTool{"kafka-consumer-perf-test", kafka_consumer_perf_test, kKafkaConsumerPerfTestUsage,
              "ConsumerPerformance"},
    KafkaTool{"kafka-delete-records", kafka_delete_records, kKafkaDeleteRecordsUsage,
              "DeleteRecordsCommand"},
    KafkaTool{"kafka-features", kafka_features, kKafkaFeaturesUsage, "FeatureCommand"},
    KafkaTool{"kafka-get-offsets", kafka_get_offsets, kKafkaGetOffsetsUsage, "GetOffsetShell"},
    KafkaTool{"kafka-groups", kafka_groups, kKafkaGroupsUsage, "GroupsCommand"},
    KafkaTool{"kafka-leader-election", kafka_leader_election, kKafkaLeaderElectionUsage,
              "LeaderElectionCommand"},
    KafkaTool{"kafka-log-dirs", kafka_log_dirs, kKafkaLogDirsUsage, "LogDirsCommand"},
    KafkaTool{"kafka-metadata-quorum", kafka_metadata_quorum, kKafkaMetadataQuorumUsage,
              "MetadataQuorumCommand"},
    KafkaTool{"kafka-producer-perf-test", kafka_producer_perf_test, kKafkaProducerPerfTestUsage,
              "ProducerPerformance"},
    KafkaTool{"kafka-reassign-partitions", kafka_reassign_partitions, kKafkaReassignPartitionsUsage,
              "ReassignPartitionsCommand"},
    KafkaTool{"kafka-share-groups", kafka_share_groups, kKafkaShareGroupsUsage,
              "ShareGroupCommand"},
    KafkaTool{"kafka-streams-groups", kafka_streams_groups, kKafkaStreamsGroupsUsage,
              "StreamsGroupCommand"},
    KafkaTool{"kafka-transactions", kafka_transactions, kKafkaTransactionsUsage,
              "TransactionsCommand"},
    KafkaTool{"kafka-client-metrics", kafka_client_metrics, kKafkaClientMetricsUsage,
              "ClientMetricsCommand"},
    KafkaTool{"kafka-run-class", kafka_run_class, kKafkaRunClassUsage, ""},
};

/// Removes what only tunes or names a Java process, and then the class if it is that of a tool.
const KafkaTool* take_main_class(std::vector<std::string>& words) {
    while (words.size() > 1 && (words[0] == "-name" || words[0] == "-loggc" ||
                                words[0].starts_with("-X") || words[0].starts_with("-Dlog4j"))) {
        words.erase(words.begin(), words.begin() + (words[0] == "-name" ? 2 : 1));
    }
    if (words.empty()) return nullptr;
    const auto* tool =
        std::ranges::find(kTools, kafka_class_name(words[0]), &KafkaTool::main_class);
    if (tool == kTools.end() || tool->main_class.empty()) return nullptr;
    words.erase(words.begin());
    return tool;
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

/// Call it after the properties were loaded.
Status take_bootstrap(Arguments& arguments, std::string_view option, SessionOptions& options) {
    TRY(const auto given, take_servers(arguments, option));
    const std::string servers =
        given.value_or(trimmed_property(options.properties, "bootstrap.servers"));
    if (servers.empty()) return usage_error(fmt::format("{} HOST:PORT must be given", option));
    options.names_java_exception = true;
    // Init containers start beside the broker, and rely on Java's default.api.timeout.ms.
    if (container::is_in_image())
        options.wait = std::chrono::milliseconds(
            number_property(options.properties, "default.api.timeout.ms", 60'000));
    return options.set_bootstrap(servers);
}

Result<SessionOptions> take_options(Arguments& arguments, std::string_view bootstrap_option) {
    SessionOptions options;
    TRY(const auto file, arguments.option("--command-config"));
    TRY_STATUS(options.load_properties(file, {}, kAdminCommand));
    TRY_STATUS(take_bootstrap(arguments, bootstrap_option, options));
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

int run_as(const KafkaTool& tool, std::vector<std::string> words) {
    const KafkaTool* const named = tool.main_class.empty() ? take_main_class(words) : nullptr;
    if (named != nullptr) return run_as(*named, std::move(words));
    const bool is_empty = words.empty();
    Arguments arguments(std::move(words));
    arguments.allow_single_dash();
    if (arguments.flag("--version")) {
        print(fmt::format("ottla {}\n", version()));
        return 0;
    }
    if (!is_empty && !arguments.flag("--help") && !arguments.flag("-h"))
        return tool.run(std::move(arguments));
    print(fmt::format("{}\n", tool.usage));
    return is_empty ? 2 : 0;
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
                                  std::string_view option,
                                  PropertyUser user) {
    TRY(const auto file, arguments.option(file_option));
    return read_checked_properties(file, arguments.option_words(option), user);
}

int run_kafka_client(Arguments arguments, ReadClient read, PropertyUser user) {
    const auto run = [&]() -> Result<int> {
        SessionOptions options;
        options.timeout =
            std::chrono::seconds(60);  // Java's default.api.timeout.ms and max.block.ms.
        TRY(const auto file, arguments.option("--command-config"));
        TRY_STATUS(
            options.load_properties(file, arguments.option_words("--command-property"), user));
        TRY(const auto command, read(arguments, options.properties));
        TRY_STATUS(take_bootstrap(arguments, "--bootstrap-server", options));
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
        line += fmt::format("{:<{}} ", escaped(cells[i]), widths[i]);
    }
    return line + escaped(cells.back());
}

}  // namespace ottla::app
