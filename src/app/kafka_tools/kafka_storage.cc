// SPDX-License-Identifier: Apache-2.0
// kafka-storage random-uuid, info and format. A node formats empty directories itself, but start scripts
// call these, and they choose the cluster id and the first SCRAM users.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <random>

#include "app/cli/client_file.h"
#include "app/cli/feature_levels.h"
#include "app/container/this_container.h"
#include "app/daemon/node_configuration.h"
#include "app/kafka_tools/kafka_tools.h"
#include "base/numbers.h"
#include "base/uuid.h"
#include "config/storage_settings.h"
#include "io/backend.h"
#include "metadata/features.h"
#include "node/directories/log_directories.h"
#include "node/quorum/quorum_setup.h"
#include "security/scram.h"

namespace ottla::app {
namespace {

std::string random_uuid() {
    std::random_device device;
    const auto bits = [&device] { return (uint64_t{device()} << 32U) | device(); };
    const uint64_t high = bits();
    return to_string(make_uuid(high, bits()));
}

/// SCRAM-SHA-256=[name=alice,password=secret,iterations=8192], with optional quotes around values.
Result<raft::VersionedRecord> parse_scram_user(std::string_view text) {
    const size_t open = text.find("=[");
    const auto mechanism = security::scram_mechanism_named(text.substr(0, open));
    const auto malformed = usage_error(
        "--add-scram must look like SCRAM-SHA-256=[name=alice,password=secret], with "
        "optional iterations=N from 4096 to 16384");
    if (open == std::string_view::npos || !mechanism || !text.ends_with(']')) return malformed;
    std::map<std::string, std::string> fields{
        {"name", ""}, {"password", ""}, {"iterations", "4096"}};
    for (const std::string& field : split_list(text.substr(open + 2, text.size() - open - 3))) {
        const size_t equals = field.find('=');
        const auto known = fields.find(field.substr(0, equals));
        if (equals == std::string::npos || known == fields.end()) return malformed;
        std::string& value = known->second = field.substr(equals + 1);
        if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) {
            value = value.substr(1, value.size() - 2);
        }
    }
    const int32_t iterations = whole_number<int32_t>(fields["iterations"]).value_or(0);
    if (fields["name"].empty() || fields["password"].empty() ||
        iterations < security::kLeastIterations || iterations > security::kMostIterations) {
        return malformed;
    }
    const auto credential = security::make_credential(
        *mechanism, fields["password"], security::make_salt(random_uuid()), iterations);
    protocol::UserScramCredentialRecord record;
    record.name = fields["name"];
    record.mechanism = static_cast<int8_t>(*mechanism);
    record.salt = Buffer::copy_of(credential.salt);
    record.stored_key = Buffer::copy_of(credential.stored_key);
    record.server_key = Buffer::copy_of(credential.server_key);
    record.iterations = iterations;
    return raft::VersionedRecord{std::move(record), 0};
}

struct FormatParams {
    std::string file;
    std::string cluster_id;
    bool ignores_formatted = false;
    /// Nothing: as the configuration implies.
    std::optional<raft::Beginning> beginning;
    int16_t metadata_version = metadata::kNewClusterMetadataVersion;
    /// The feature levels, then the SCRAM users.
    std::vector<raft::VersionedRecord> records;
};

/// The levels of the release, as far as Ottla serves them, and those of --feature.
Status take_levels(Arguments& arguments, FormatParams& params) {
    TRY(const auto texts, arguments.options("--feature"));
    TRY(LevelMap levels, parse_levels(texts, false));
    TRY(const auto release, arguments.option("--release-version"));
    int16_t& version = params.metadata_version;
    if (const auto given = levels.extract(std::string(metadata::kMetadataVersion)))
        version = given.mapped();
    if (release) {
        TRY(version, parse_release(*release));
    }
    if (version < metadata::kMinMetadataVersion) {
        notice("using metadata.version 3.9-IV0, the oldest that Ottla supports");
        version = metadata::kMinMetadataVersion;
    }
    for (const auto& [name, level] : levels_of_release(version)) {
        levels.try_emplace(name, name == metadata::kMetadataVersion
                                     ? level
                                     : std::min(level, metadata::find_feature(name)->serves));
    }
    for (const auto& [name, level] : levels) {
        const metadata::Feature* const feature = metadata::find_feature(name);
        if (level > 0 && (feature == nullptr || level > feature->serves ||
                          version < feature->needs_metadata_version)) {
            return fail(ErrorCode::unsupported_version,
                        fmt::format("Ottla does not support {}={} with metadata.version {}", name,
                                    level, level_name(metadata::kMetadataVersion, version)));
        }
        // The kind of quorum decides kraft.version, and the metadata log has its own record for it.
        if (level == 0 || name == metadata::kKraftVersion) continue;
        protocol::FeatureLevelRecord record;
        record.name = name;
        record.feature_level = level;
        params.records.insert(
            name == metadata::kMetadataVersion ? params.records.begin() : params.records.end(),
            raft::VersionedRecord{record, 0});
    }
    return {};
}

Result<FormatParams> read_format(Arguments& arguments) {
    constexpr std::pair<std::string_view, std::string_view> kShortNames[] = {
        {"-c", "--config"},
        {"-f", "--feature"},
        {"-g", "--ignore-formatted"},
        {"-I", "--initial-controllers"},
        {"-N", "--no-initial-controllers"},
        {"-r", "--release-version"},
        {"-S", "--add-scram"},
        {"-s", "--standalone"},
        {"-t", "--cluster-id"}};
    for (const auto& [short_name, name] : kShortNames) arguments.alias(short_name, name);
    FormatParams params;
    TRY(params.cluster_id, arguments.option_or("--cluster-id", ""));
    TRY(params.file, arguments.option_or("--config", ""));
    if (params.cluster_id.empty() || params.file.empty()) {
        return usage_error("format requires --cluster-id ID and --config FILE");
    }
    params.ignores_formatted = arguments.flag("--ignore-formatted");
    if (arguments.flag("--no-initial-controllers")) params.beginning = raft::Beginning::joins;
    TRY(const auto controllers, arguments.option("--initial-controllers"));
    if (controllers && split_list(*controllers).size() > 1) {
        return usage_error(
            "--initial-controllers with several controllers is not supported: list them in "
            "controller.quorum.voters, or use --standalone on one and add the others later");
    }
    if (arguments.flag("--standalone") || controllers) {
        if (params.beginning)
            return usage_error(
                "--no-initial-controllers cannot be combined with --standalone or "
                "--initial-controllers");
        params.beginning = raft::Beginning::alone;
    }
    TRY_STATUS(take_levels(arguments, params));
    TRY(const auto users, arguments.options("--add-scram"));
    for (const std::string& user : users) {
        TRY(params.records.emplace_back(), parse_scram_user(user));
    }
    TRY_STATUS(arguments.finish());
    return params;
}

Task<Status> format_directories(Ports ports, const broker::NodeFacts& node, FormatParams params) {
    auto opening =
        node::LogDirectories::open(ports, node, broker::storage_settings(node.settings, node));
    CO_TRY(const auto directories, co_await std::move(opening));
    if (!directories->are_new()) {
        co_await directories->leave_as_found();
        if (!params.ignores_formatted) {
            co_return fail(ErrorCode::already_exists,
                           fmt::format("Log directory {} is already formatted. Use "
                                       "--ignore-formatted to keep it as it is",
                                       directories->paths().front()));
        }
        print("All of the log directories are already formatted.\n");
        co_return Status();
    }
    CO_TRY(auto cluster_id, directories->wanted_cluster_id());
    auto formatting = directories->format(params.beginning.value_or(raft::Beginning::alone),
                                          std::move(cluster_id), std::move(params.records));
    CO_TRY_STATUS(co_await std::move(formatting));
    CO_TRY_STATUS(co_await directories->format_added({}));
    for (const std::string& line : directories->take_warnings()) notice(line);
    if (const auto failure = directories->served().back().failure)
        co_return std::unexpected(*failure);
    std::string_view kind =
        params.beginning == raft::Beginning::alone ? "dynamic metadata voter" : "metadata";
    for (const std::string& path : directories->paths()) {
        print(fmt::format("Formatting {} directory {} with metadata.version {}.\n",
                          std::exchange(kind, "data"), path,
                          level_name(metadata::kMetadataVersion, params.metadata_version)));
    }
    co_return Status();
}

Task<int> format_and_report(Ports ports, const broker::NodeFacts& node, FormatParams params) {
    const Status formatted = co_await format_directories(ports, node, std::move(params));
    co_return formatted ? 0 : complain(formatted.error());
}

Result<int> format_storage(Arguments& arguments) {
    TRY(FormatParams params, read_format(arguments));
    TRY(Configured configured,
        read_node_configuration(params.file, {"cluster.id=" + params.cluster_id},
                                container::is_in_image()));
    TRY(const broker::NodeFacts node, read_node_roles(std::move(configured.settings)));
    TRY(const node::QuorumSetup setup, node::read_quorum_setup(node));
    // A static quorum or a broker's role leaves no choice.
    if (!params.beginning || !setup.static_voters.voters.empty() || !node.is_controller) {
        params.beginning = setup.beginning;
    }
    io::Backend backend({.shards = 1});
    return backend.run(format_and_report(backend.ports(ShardIndex{0}), node, std::move(params)));
}

void print_section(std::string_view one,
                   std::string_view many,
                   const std::vector<std::string>& lines) {
    if (!lines.empty())
        print(fmt::format("Found {}:\n  {}\n\n", lines.size() == 1 ? one : many,
                          fmt::join(lines, "\n  ")));
}

Result<int> print_info(Arguments& arguments) {
    arguments.alias("-c", "--config");
    TRY(const std::string file, required_option(arguments, "--config"));
    TRY_STATUS(arguments.finish());
    TRY(const Configured configured, read_node_configuration(file, {}, container::is_in_image()));
    const Settings& settings = configured.settings;
    const std::string listed =
        settings.find(settings.is_set("log.dirs") ? "log.dirs" : "log.dir").value_or("");
    const std::vector<std::string> paths =
        split_list(listed + "," + settings.find("metadata.log.dir").value_or(""));
    std::vector<std::string> found;
    std::vector<std::string> problems;
    std::optional<KeyValues> first;
    for (const std::string& path : std::set(paths.begin(), paths.end())) {
        std::error_code ignored;
        if (!std::filesystem::is_directory(path, ignored)) {
            problems.push_back(path + (std::filesystem::exists(path, ignored)
                                           ? " is not a directory"
                                           : " does not exist"));
            continue;
        }
        found.push_back(path);
        const auto meta = read_properties_file(path + "/meta.properties");
        if (!meta) {
            problems.push_back(path + " is not formatted.");
        } else if (!first) {
            first = *meta;
        } else if (trimmed_property(*meta, "cluster.id") !=
                   trimmed_property(*first, "cluster.id")) {
            problems.emplace_back("Mismatched cluster IDs between storage directories.");
        }
    }
    print_section("log directory", "log directories", found);
    std::set<std::string> pairs;
    for (const auto& [key, value] : first.value_or(KeyValues()))
        pairs.insert(fmt::format("{}={}", key, value));
    if (first) print(fmt::format("Found metadata: {{{}}}\n\n", fmt::join(pairs, ", ")));
    print_section("problem", "problems", problems);
    return problems.empty() ? 0 : 1;
}

}  // namespace

int kafka_storage(Arguments arguments) {
    const std::string command = arguments.word().value_or("");
    if (command == "random-uuid" && arguments.finish()) {
        print(random_uuid() + "\n");
        return 0;
    }
    if (const auto code = run_offline_feature_command(command, arguments)) return *code;
    Result<int> done = usage_error(
        "the command must be random-uuid, format, info, version-mapping or feature-dependencies");
    if (command == "format") done = format_storage(arguments);
    if (command == "info") done = print_info(arguments);
    return done ? *done : complain(done.error());
}

}  // namespace ottla::app
