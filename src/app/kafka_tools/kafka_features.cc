// SPDX-License-Identifier: Apache-2.0
// kafka-features describe|upgrade|downgrade|disable|version-mapping|feature-dependencies
#include <fmt/format.h>

#include "app/cli/feature_levels.h"
#include "app/kafka_tools/kafka_tools.h"
#include "base/printable.h"
#include "metadata/features.h"

namespace ottla::app {
namespace features_tool {
namespace {

using metadata::kMetadataVersion;

Status print_version_mapping(Arguments& arguments) {
    TRY(const std::string release,
        arguments.option_or("--release-version",
                            level_name(kMetadataVersion, metadata::kNewestMetadataVersion)));
    TRY_STATUS(arguments.finish());
    TRY(const int16_t version, parse_release(release));
    print(fmt::format("metadata.version={} ({})\n", version, release));
    LevelMap levels = levels_of_release(version);
    for (const ReleaseLevel& row : kReleaseLevels) {
        if (const auto one = levels.extract(std::string(row.feature)))
            print(fmt::format("{}={}\n", one.key(), one.mapped()));
    }
    return {};
}

Status print_dependencies(Arguments& arguments) {
    TRY(const auto texts, arguments.options("--feature"));
    TRY_STATUS(arguments.finish());
    if (texts.empty()) return usage_error("--feature is required");
    for (const std::string& text : texts) {
        TRY(const LevelMap one, parse_levels({text}, false));
        const auto& [name, level] = *one.begin();
        const metadata::Feature* const feature = metadata::find_feature(name);
        if (feature == nullptr || level > feature->reads.max)
            return fail(ErrorCode::not_found, fmt::format("unknown feature or level: {}", text));
        const int16_t needed = feature->needs_metadata_version;
        if (name == kMetadataVersion) {
            print(fmt::format("{}={} ({}) has no dependencies.\n", name, level,
                              level_name(name, level)));
        } else if (level == 0 || needed == 0) {
            print(fmt::format("{}={} has no dependencies.\n", name, level));
        } else {
            print(fmt::format("{}={} requires:\n    metadata.version={} ({})\n", name, level,
                              needed, level_name(kMetadataVersion, needed)));
        }
    }
    return {};
}

class Describe final : public Command {
public:
    std::optional<int32_t> node;

    Task<Status> run(Session session) override {
        CO_TRY(const ClusterFeatures cluster, co_await describe_features(session, node));
        for (const auto& [name, state] : cluster.features) {
            print(
                fmt::format("Feature: {:<40}  SupportedMinVersion: {:<15}  SupportedMaxVersion: "
                            "{:<15}  FinalizedVersionLevel: {:<15}  Epoch: {}\n",
                            printable(name), level_name(name, state.min),
                            level_name(name, state.max), level_name(name, state.finalized),
                            cluster.epoch < 0 ? "-" : std::to_string(cluster.epoch)));
        }
        co_return Status();
    }
};

class Update final : public Command {
public:
    std::string verb;
    LevelMap levels;
    LevelChange change = LevelChange::upgrade;
    bool is_dry_run = false;

    Task<Status> run(Session session) override {
        CO_TRY(const auto outcomes, co_await update_features(session, levels, change, is_dry_run));
        size_t failures = 0;
        for (const auto& [name, level] : levels) {
            const Status& outcome = outcomes.at(name);
            const std::string target = verb == "disable" ? "" : fmt::format(" to {}", level);
            failures += outcome ? 0U : 1U;
            print(printable(outcome ? fmt::format("{} {} {}d{}.", name,
                                                  is_dry_run ? "can be" : "was", verb, target)
                                    : fmt::format("{} {} {}{}. {}",
                                                  is_dry_run ? "Can not" : "Could not", verb, name,
                                                  target, outcome.error().detail)) +
                  "\n");
        }
        if (failures == 0) co_return Status();
        co_return fail(ErrorCode::invalid_request,
                       fmt::format("{} out of {} operation(s) failed.", failures, levels.size()));
    }
};

Result<std::unique_ptr<Command>> read_update(Arguments& arguments, const std::string& verb) {
    auto update = std::make_unique<Update>();
    update->verb = verb;
    update->is_dry_run = arguments.flag("--dry-run");
    if (verb != "upgrade")
        update->change =
            arguments.flag("--unsafe") ? LevelChange::unsafe_downgrade : LevelChange::downgrade;
    TRY(auto texts, arguments.options("--feature"));
    TRY(const auto version, arguments.option("--metadata"));
    if (version) texts.push_back("metadata.version=" + *version);
    TRY(update->levels, parse_levels(texts, verb == "disable"));
    TRY(const auto release, verb == "disable" ? Result<std::optional<std::string>>()
                                              : arguments.option("--release-version"));
    if (release.has_value() != texts.empty())
        return usage_error("either --feature or --release-version is required");
    if (release) {
        TRY(const int16_t level, parse_release(*release));
        for (const auto& entry : levels_of_release(level)) {
            if (verb != "upgrade" || entry.second > 0) update->levels.insert(entry);
        }
    }
    return update;
}

Result<std::unique_ptr<Command>> read_features(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "upgrade" || verb == "downgrade" || verb == "disable")
        return read_update(arguments, verb);
    if (verb != "describe")
        return usage_error(
            "the command must be describe, upgrade, downgrade, disable, version-mapping or "
            "feature-dependencies");
    auto describe = std::make_unique<Describe>();
    TRY(const auto node, arguments.number("--node-id", 0, INT32_MAX));
    if (node) describe->node = static_cast<int32_t>(*node);
    return describe;
}

}  // namespace
}  // namespace features_tool

std::optional<int> run_offline_feature_command(std::string_view command, Arguments arguments) {
    if (command != "version-mapping" && command != "feature-dependencies") return std::nullopt;
    arguments.alias("-r", "--release-version");
    arguments.alias("-f", "--feature");
    const Status done = command == "version-mapping"
                            ? features_tool::print_version_mapping(arguments)
                            : features_tool::print_dependencies(arguments);
    return done ? 0 : complain(done.error());
}

int kafka_features(Arguments arguments) {
    Arguments offline = arguments;
    for (const char* option : {"--bootstrap-server", "--bootstrap-controller", "--command-config"})
        (void)offline.option(option);
    const std::string command = offline.word().value_or("");
    if (const auto code = run_offline_feature_command(command, std::move(offline))) return *code;
    return run_kafka_tool_at_any_node(std::move(arguments), features_tool::read_features);
}

}  // namespace ottla::app
