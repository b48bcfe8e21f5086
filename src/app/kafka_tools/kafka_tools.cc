// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/kafka_tools.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "app/cli/client_file.h"
#include "app/cli/usage.h"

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
};

Result<SessionOptions> take_options(Arguments& arguments, std::string_view bootstrap_option) {
    TRY(const auto servers, arguments.option(bootstrap_option));
    if (!servers) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} HOST:PORT must be given", bootstrap_option));
    }
    SessionOptions options;
    TRY(options.bootstrap, client::parse_bootstrap(*servers));
    TRY(const auto file, arguments.option("--command-config"));
    if (file) {
        TRY(options.connection, read_client_file(*file));
    }
    TRY(const auto timeout, arguments.number("--timeout", 1, 86'400'000));
    if (timeout) options.timeout = std::chrono::milliseconds(*timeout);
    return options;
}

}  // namespace

namespace {

std::string_view name_of(std::string_view program) {
    program.remove_prefix(program.rfind('/') + 1);
    if (program.ends_with(".sh")) program.remove_suffix(3);
    return program;
}

}  // namespace

std::string unknown_kafka_tool(std::string_view program) {
    const std::string_view name = name_of(program);
    if (!name.starts_with("kafka-") || find_kafka_tool(program) != nullptr) return {};
    std::vector<std::string_view> known;
    for (const KafkaTool& tool : kTools) known.push_back(tool.name);
    return fmt::format(
        "ottla does not implement {} (it implements {}); Apache Kafka's own tool of that name "
        "works with Ottla",
        name, fmt::join(known, ", "));
}

const KafkaTool* find_kafka_tool(std::string_view program) {
    program = name_of(program);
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
    const auto options = take_options(arguments, kController);
    if (!options) return complain(options.error());
    return run_read(*options, std::move(arguments), read);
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
