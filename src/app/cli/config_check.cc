// SPDX-License-Identifier: Apache-2.0
// ottla config check FILE: reads a configuration exactly as `ottla start` does, with the environment
// and --override, but binds no port and touches no log directory.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "app/common/configuration.h"
#include "app/common/environment.h"
#include "app/common/mounted_secrets.h"
#include "app/common/text_file.h"
#include "app/daemon/machine_name.h"
#include "app/daemon/mirror_sources.h"
#include "app/daemon/object_stores.h"
#include "app/daemon/shard_count.h"
#include "base/listener_settings.h"
#include "base/mirror_settings.h"
#include "base/sensitive_values.h"
#include "base/settings/quorum.h"
#include "config/log_dirs.h"
#include "config/memory_fit.h"
#include "config/tls_settings.h"
#include "io/backend.h"
#include "io/file_system_traits.h"
#include "io/memory_limit.h"
#include "ottla/broker.h"
#include "remote/store/store_config.h"

namespace ottla::app {
namespace config_check {
namespace {

class WarningList final : public Logger {
public:
    void write(LogLevel level, std::string_view line) override {
        if (level >= LogLevel::warning) lines.emplace_back(line);
    }
    std::vector<std::string> lines;
};

const Setting* row_of(std::string_view key) {
    const Setting* const row = find_broker_setting(key);
    return row != nullptr ? row : find_listener_setting(key);
}

struct Effect {
    std::string state;
    std::string note{};
};

/// Who wins over this broker setting as the default of a topic setting, as log.retention.ms does over
/// log.retention.hours.
std::optional<std::string_view> stronger_synonym(const Settings& settings, std::string_view key) {
    for (const Setting& topic : topic_settings()) {
        if (std::ranges::count(broker_synonyms(topic.name), key) == 0) continue;
        const auto source = settings.topic_default_source(topic.name);
        if (source && *source != key) return source;
    }
    return std::nullopt;
}

Effect effect_of(const Entry& entry, const Configured& configured) {
    if (entry.key.starts_with(mirror_setting::kPrefix)) return {"effective"};
    const Setting* const row = row_of(entry.key);
    if (row == nullptr) {
        const auto synonyms = find_topic_setting(entry.key) != nullptr
                                  ? broker_synonyms(entry.key)
                                  : std::span<const std::string_view>();
        if (!synonyms.empty())
            return {"unknown",
                    fmt::format("this is a topic setting; did you mean {}?", synonyms.front())};
        const std::string_view nearest = nearest_broker_setting(entry.key);
        return {"unknown", nearest.empty() ? "" : fmt::format("did you mean {}?", nearest)};
    }
    if (std::ranges::count(configured.without_effect, entry.key) != 0) {
        return {"ignored", "the security feature that it configures is disabled"};
    }
    if (!row->honoured())
        return {"ignored", row->moot.empty() ? "not implemented" : std::string(row->moot)};
    for (const std::string& warning : configured.warnings) {
        if (warning.starts_with(entry.key + " is ignored"))
            return {"ignored", "it matches no listener of this node"};
    }
    if (const auto stronger = stronger_synonym(configured.settings, entry.key)) {
        return {"ignored", fmt::format("{} takes precedence", *stronger)};
    }
    return {"effective"};
}

/// Removes the entries whose values do not fit, and returns the error of each.
std::map<std::string, std::string> take_invalid(Entries& entries) {
    std::map<std::string, std::string> errors;
    Settings scratch;
    for (const Entry& entry : entries.all) {
        const Status set = scratch.set(entry.key, entry.value, entry.source);
        if (!set && set.error().code != ErrorCode::not_found)
            errors[entry.key] = set.error().detail;
    }
    for (const auto& [key, error] : errors) entries.erase(key);
    return errors;
}

/// The checks of listeners, quorum, key stores and plugins that a node makes before it starts.
Status check_node(const Configured& configured, Logger& log) {
    const Settings& settings = configured.settings;
    adopt_krb5_conf();
    io::Backend backend({.shards = 1, .is_broker = true});
    BrokerParts parts{.settings = settings,
                      .shards = {backend.ports(ShardIndex{0}), backend.ports(ShardIndex{1})},
                      .log = log,
                      .faults = {}};
    parts.host_name = machine_name(settings.list(setting::kControllerQuorumBootstrapServers));
    for (const std::string& name : broker::key_files(settings)) {
        if (auto content = read_text_file(name)) parts.key_files.emplace(name, *std::move(content));
    }
    parts.key_sources = std::make_shared<const broker::KeySources>(configured.key_sources);
    parts.key_renewal = &backend;
    parts.external_auth = &backend.external_auth();
    TRY(const ObjectStores stores, open_broker_stores(backend, settings));
    for (const auto& store : stores) parts.object_stores.push_back(store.get());
    TRY_STATUS(make_broker(std::move(parts)));
    if (stores.empty()) return {};
    TRY(const auto store, remote::read_store_config(settings, environment_variables()));
    if (std::error_code ignored;
        !store->s3 && !std::filesystem::is_directory(store->folder, ignored))
        log.write(
            LogLevel::warning,
            fmt::format("the remote store {} is not a folder on this machine", store->folder));
    return {};
}

/// On stderr, because stdout has only the table of settings.
void print_memory_plan(const Settings& settings) {
    const uint64_t allowed = io::memory_limit();
    if (allowed == 0) return;
    const uint32_t shards = shard_count(settings);
    const broker::MemoryPlan plan =
        broker::fit_memory(settings, allowed, shards,
                           io::directories_in_memory(broker::configured_log_dirs(settings)));
    auto parts = broker::memory_parts(plan, settings, shards);
    parts.push_back({"total", broker::total_bytes(parts)});
    const auto mebibytes = [](uint64_t bytes) { return static_cast<double>(bytes) / 1048576; };
    notice(fmt::format("memory plan for {} shard(s) in the {:.0f} MiB of this machine or cgroup:",
                       shards, mebibytes(allowed)));
    for (const broker::MemoryPart& part : parts)
        notice(fmt::format("  {:<26}{:>9.1f} MiB", part.name, mebibytes(part.bytes)));
    if (parts.back().bytes > broker::plannable_bytes(allowed)) {
        notice(
            "these limits do not fit together: lower ottla.memory.bytes, "
            "ottla.share.waiting.bytes or ottla.shards");
    }
}

Result<Collected> read_sources(Arguments& arguments) {
    Sources sources;
    sources.read_file = &read_text_file;
    sources.environment = environment_variables();
    TRY(sources.overrides, arguments.options("--override"));
    sources.file_name = arguments.word().value_or("");
    if (sources.file_name.empty()) return usage_error(kConfigUsage);
    TRY_STATUS(arguments.finish());
    TRY(sources.file_text, read_file_up_to(sources.file_name, kMaxSettingsFile));
    return collect(sources);
}

Status check(Arguments& arguments) {
    TRY(const std::string output, arguments.option_or("--output", "table"));
    TRY(const OutputFormat format, parse_output_format(output));
    const bool is_strict = arguments.flag("--strict");
    TRY(Collected collected, read_sources(arguments));
    const std::vector<Entry> entries = collected.entries.all;
    const SensitiveSettings sensitive = collected.sensitive();
    const auto invalid = take_invalid(collected.entries);
    TRY(Configured configured, validate(std::move(collected)));
    TRY_STATUS(load_mirror_sources(configured));

    Rows rows{.columns = {"setting", "state", "value", "source", "note"}, .rows = {}};
    for (const Entry& entry : entries) {
        const Effect effect = invalid.contains(entry.key) ? Effect{"invalid", invalid.at(entry.key)}
                                                          : effect_of(entry, configured);
        const Cell none = std::monostate();
        rows.rows.push_back(
            {entry.key, effect.state,
             sensitive.is_secret(entry.key) ? none : Cell(sensitive.shown(entry.key, entry.value)),
             entry.from, effect.note.empty() ? none : Cell(sensitive.scrubbed(effect.note))});
    }
    std::ranges::sort(rows.rows);
    print(render(rows, format));
    if (invalid.empty()) print_memory_plan(configured.settings);
    WarningList warnings;
    warnings.lines = configured.warnings;
    const Status starts = invalid.empty()
                              ? check_node(configured, warnings)
                              : fail(ErrorCode::invalid_config, invalid.begin()->second);
    for (const std::string& note : configured.notes) notice(note);
    for (const std::string& warning : warnings.lines)
        notice("warning: " + without_sensitive_values(warning, configured.settings));
    if (!starts) {
        Error why = starts.error();
        why.detail = without_sensitive_values(why.detail, configured.settings);
        why = explain_configuration_error(why, sensitive, configured.variables);
        return fail(ErrorCode::invalid_config, "a node would not start: " + why.detail);
    }
    if (is_strict && !warnings.lines.empty())
        return fail(ErrorCode::invalid_config,
                    "a node would start, but --strict allows no warnings");
    notice("the configuration is valid");
    return {};
}

}  // namespace
}  // namespace config_check

int config_check_command(Arguments arguments) {
    const Status checked = config_check::check(arguments);
    return checked ? 0 : complain(checked.error());
}

}  // namespace ottla::app
