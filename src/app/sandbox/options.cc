// SPDX-License-Identifier: Apache-2.0
#include "app/sandbox/options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/common/configuration.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "node/partitions/initial_topics.h"

namespace ottla::app::sandbox {
namespace {

constexpr std::pair<std::string_view, std::string_view> kDefaults[] = {
    {"ottla.shards", "1"},
    {"ottla.disk.reserve.bytes", "16777216"},
    {"ottla.console.writable", "true"},
    {"offsets.topic.num.partitions", "1"},
    {"transaction.state.log.num.partitions", "1"},
    {"share.coordinator.state.topic.num.partitions", "1"},
    // A leader moves only after a failure or a command.
    {"auto.leader.rebalance.enable", "false"},
    {"ottla.slow.disk.handover.enable", "false"},
    // Members get their partitions at once, and may choose short timeouts.
    {"group.initial.rebalance.delay.ms", "0"},
    {"group.streams.initial.rebalance.delay.ms", "0"},
    {"group.min.session.timeout.ms", "1"},
    {"group.share.min.record.lock.duration.ms", "1000"},
    // A topic's own retention acts promptly. Other topics keep records with old timestamps.
    {"log.retention.check.interval.ms", "500"},
    {"log.cleaner.backoff.ms", "500"},
    {"log.retention.hours", "-1"},
};
/// Each follows group.consumer., group.share. and group.streams.
constexpr std::pair<std::string_view, std::string_view> kGroupDefaults[] = {
    {"assignment.interval.ms", "0"},
    {"heartbeat.interval.ms", "100"},
    {"min.heartbeat.interval.ms", "1"},
    {"min.session.timeout.ms", "200"},
};
/// They compete with one of the `layout_settings`.
constexpr std::string_view kOtherLayoutKeys[] = {"broker.id", "log.dir", "metadata.log.dir",
                                                 "controller.quorum.bootstrap.servers"};

KeyValues default_settings(int32_t nodes) {
    KeyValues settings(std::begin(kDefaults), std::end(kDefaults));
    for (const char* const kind : {"consumer", "share", "streams"}) {
        for (const auto& [key, value] : kGroupDefaults)
            settings.emplace_back(fmt::format("group.{}.{}", kind, key), value);
    }
    settings.emplace_back("default.replication.factor", std::to_string(nodes));
    settings.emplace_back("min.insync.replicas", std::to_string(nodes / 2 + 1));
    return settings;
}

KeyValues layout_settings(const Layout& layout, const NodeLayout& node) {
    std::vector<std::string> voters;
    voters.reserve(layout.nodes.size());
    for (const NodeLayout& one : layout.nodes)
        voters.push_back(fmt::format("{}@{}", one.id, to_string(one.controller)));
    const std::string listener = "PLAINTEXT://" + to_string(node.broker);
    return {{"ottla.environment.enable", "false"},
            {"cluster.id", layout.cluster_id},
            {"node.id", std::to_string(node.id)},
            {"process.roles", "broker,controller"},
            {"log.dirs", node.data},
            {"listeners", fmt::format("{},CONTROLLER://{}", listener, to_string(node.controller))},
            {"advertised.listeners", listener},
            {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"},
            {"controller.listener.names", "CONTROLLER"},
            {"controller.quorum.voters", fmt::to_string(fmt::join(voters, ","))},
            {"admin.listener", to_string(node.admin)},
            {"schema.registry.listener", to_string(node.registry)}};
}

std::unexpected<Error> refuse(std::string_view option, std::string_view why) {
    return fail(ErrorCode::invalid_argument, fmt::format("{}: {}", option, why));
}

Status check_replication_factor(std::string_view option, int64_t replicas, int32_t nodes) {
    if (replicas <= nodes) return {};
    return refuse(option, replicas <= 3
                              ? fmt::format("a replication factor of {} needs --nodes 3", replicas)
                              : "a sandbox has at most three nodes");
}

Status check_override(const std::string& key, const std::string& value, int32_t nodes) {
    const std::string option = "--override " + key;
    if (std::ranges::count(layout_settings({}, {}), key, &KeyValues::value_type::first) != 0 ||
        std::ranges::count(kOtherLayoutKeys, key) != 0) {
        return refuse(option, "the sandbox chooses the ids, listeners and folders of its nodes");
    }
    const Status valid = Settings().set(key, value, Settings::Source::command_line);
    if (!valid && valid.error().code != ErrorCode::not_found)
        return refuse("--override", valid.error().detail);
    if (!valid && !key.starts_with("ottla.mirror.")) {
        const std::string_view near = nearest_broker_setting(key);
        return refuse(option, near.empty()
                                  ? "unknown setting"
                                  : fmt::format("unknown setting (did you mean {}?)", near));
    }
    if (key != "default.replication.factor") return {};
    return check_replication_factor(option, whole_number<int32_t>(value).value_or(1), nodes);
}

}  // namespace

Result<Options> read_options(Arguments& arguments) {
    TRY(const std::string nodes, arguments.option_or("--nodes", "1"));
    if (nodes != "1" && nodes != "3") return refuse("--nodes " + nodes, "must be 1 or 3");
    Options options;
    options.nodes = nodes == "1" ? 1 : 3;
    TRY(const auto port, arguments.number("--port", 0, 65536 - options.nodes));
    options.port = static_cast<uint16_t>(port.value_or(0));
    TRY(const auto timeout, arguments.number("--timeout-ms", 1, kMaxTimeoutMs));
    options.timeout = std::chrono::milliseconds(timeout.value_or(30'000));
    TRY(const auto topics, arguments.options("--topic"));
    TRY(const auto overrides, arguments.options("--override"));
    TRY_STATUS(arguments.finish());
    for (const std::string& text : topics) {
        const std::string option = "--topic " + text;
        auto parsed = node::parse_initial_topics(text);
        if (!parsed) return refuse("--topic", parsed.error().detail);
        if (parsed->size() != 1) return refuse(option, "must name one topic, such as orders:6");
        auto& topic = parsed->front();
        TRY_STATUS(check_replication_factor(option, topic.replication_factor, options.nodes));
        if (std::ranges::count(options.topics, topic.name, &node::InitialTopic::name) != 0)
            return refuse(option, "the topic is named twice");
        options.topics.push_back(std::move(topic));
    }
    for (const std::string& text : overrides) {
        TRY(auto setting, parse_override(text));
        TRY_STATUS(check_override(setting.first, setting.second, options.nodes));
        options.overrides.push_back(std::move(setting));
    }
    return options;
}

std::vector<std::string> start_words(const Options& options,
                                     const Layout& layout,
                                     const NodeLayout& node) {
    std::vector<std::string> words{"start"};
    for (const KeyValues& settings :
         {layout_settings(layout, node), default_settings(options.nodes), options.overrides}) {
        for (const auto& [key, value] : settings)
            words.push_back(fmt::format("--override={}={}", key, value));
    }
    return words;
}

}  // namespace ottla::app::sandbox
