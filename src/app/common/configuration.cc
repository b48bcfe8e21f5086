// SPDX-License-Identifier: Apache-2.0
#include "app/common/configuration.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <set>

#include "app/common/config_providers.h"
#include "app/common/environment.h"
#include "app/common/mounted_secrets.h"
#include "app/common/setting_warnings.h"
#include "app/common/text_file.h"
#include "base/java_text.h"
#include "base/listener_settings.h"
#include "base/mirror_settings.h"
#include "base/settings/access.h"
#include "base/settings/object_store.h"
#include "base/settings/process.h"
#include "node/listeners/protection.h"

namespace ottla::app {

namespace {

bool is_setting(std::string_view key) {
    return find_broker_setting(key) != nullptr || find_listener_setting(key) != nullptr ||
           key.starts_with(mirror_setting::kPrefix);
}

/// Files that are pasted from web pages or concatenated have no-break spaces and byte order marks in
/// their keys. Kafka ignores such a key. If it asks for protection, that is not enough.
Status check_hidden_characters(const Entry& entry) {
    std::string visible = entry.key;
    std::erase_if(visible, [](char c) { return static_cast<unsigned char>(c) > '~'; });
    const bool protects = visible == "authorizer.class.name" || visible.starts_with("listener") ||
                          visible.starts_with("security.") || node::tunes_protection(visible);
    if (!protects || !is_setting(visible)) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("{}: the key {} contains an invisible or non-ASCII character, so it "
                            "would be ignored; type it again",
                            entry.from, visible));
}

class Collector {
public:
    explicit Collector(std::vector<std::string> warnings) {
        configured_.warnings = std::move(warnings);
    }
    Status take(const Entry& entry) {
        if (entry.provided) configured_.key_sources.provided[entry.key] = entry.provided;
        if (entry.key.starts_with(mirror_setting::kPrefix)) {
            configured_.of_mirrors.emplace_back(entry.key, entry.value);
            return {};
        }
        const Status done = configured_.settings.set(entry.key, entry.value, entry.source);
        if (find_listener_setting(entry.key) != nullptr) of_listeners_.insert(entry.key);
        if (done) return {};
        if (done.error().code != ErrorCode::not_found) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("{}: {}", entry.from, done.error().detail));
        }
        if (entry.key == "zookeeper.connect" && !entry.value.empty()) zookeeper_in_ = entry.from;
        warn_unknown(entry.key, entry.from);
        return check_hidden_characters(entry);
    }
    /// In addition to those that the operator has named.
    Status mark_sensitive(std::set<std::string> keys) {
        if (keys.empty()) return {};
        constexpr ListKey kSensitive = setting::kOttlaSensitiveSettings;
        Settings& settings = configured_.settings;
        for (std::string& key : settings.list(kSensitive)) keys.insert(std::move(key));
        return settings.set(kSensitive, fmt::to_string(fmt::join(keys, ",")),
                            Settings::Source::command_line);
    }
    /// Kafka 4 passes over what is left of ZooKeeper's time in a configuration that names its roles.
    Status check_quorum() const {
        if (zookeeper_in_.empty() || configured_.settings.is_set(setting::kProcessRoles)) return {};
        return fail(
            ErrorCode::invalid_config,
            fmt::format(
                "{}: zookeeper.connect is set without process.roles, but Ottla does not support "
                "ZooKeeper mode; migrate the cluster to KRaft with Apache Kafka 3.9 first",
                zookeeper_in_));
    }
    Configured finish() && {
        configured_.without_effect = node::tuned_protection(configured_.settings);
        for (const Setting& row : broker_settings()) {
            if (!is_in_vain(row)) continue;
            if (!node::tunes_protection(row.name)) {
                configured_.not_yet.emplace_back(row.name);
            } else if (!std::ranges::binary_search(configured_.without_effect, row.name)) {
                configured_.warnings.push_back(
                    fmt::format("{} has no effect in this version", row.name));
            }
        }
        warn_of_unknown_listeners();
        std::ranges::move(setting_warnings(configured_.settings),
                          std::back_inserter(configured_.warnings));
        return std::move(configured_);
    }

private:
    /// Whether somebody asked for something that this version does not do.
    [[nodiscard]] bool is_in_vain(const Setting& row) const {
        const bool does_nothing = !row.honoured() && row.moot.empty();
        if (!does_nothing || !configured_.settings.is_set(row.name)) return false;
        const auto asked = configured_.settings.find(row.name);
        return asked != row.default_value;
    }
    /// No error: nodes with different listeners may share a file.
    void warn_of_unknown_listeners() {
        std::vector<std::string> prefixes = node::listeners_in_use(configured_.settings);
        std::ranges::transform(prefixes, prefixes.begin(), listener_prefix);
        for (const std::string& key : of_listeners_) {
            const auto fits = [&key](const std::string& prefix) { return key.starts_with(prefix); };
            if (std::ranges::any_of(prefixes, fits)) continue;
            configured_.warnings.push_back(
                fmt::format("{} is ignored, because it matches no listener of this node (valid "
                            "prefixes: {}*)",
                            key, fmt::join(prefixes, "*, ")));
        }
    }
    void warn_unknown(std::string_view key, std::string_view from) {
        constexpr size_t kMaxUnknownNamed = 100;
        if (unknown_ == kMaxUnknownNamed)
            configured_.warnings.push_back(
                fmt::format("{}: further unknown settings are ignored too", from));
        if (unknown_++ >= kMaxUnknownNamed) return;
        const std::string_view near = nearest_broker_setting(key);
        configured_.warnings.push_back(
            near.empty() ? fmt::format("{}: unknown setting {}, ignored", from, key)
                         : fmt::format("{}: unknown setting {}, ignored (did you mean {}?)", from,
                                       key, near));
    }
    Configured configured_;
    size_t unknown_ = 0;
    std::set<std::string> of_listeners_;
    std::string zookeeper_in_;  ///< where zookeeper.connect stands
};

Result<KeyValues> read_file_text(const Sources& sources) {
    const std::string& name = sources.file_name;
    const bool yaml = ascii_lower(name).ends_with(".yaml") || ascii_lower(name).ends_with(".yml");
    auto values = yaml ? parse_yaml(sources.file_text) : parse_properties(sources.file_text);
    if (!values) {
        return fail(ErrorCode::invalid_config, fmt::format("{}: {}", name, values.error().detail));
    }
    const auto is_known = [](const auto& value) {
        return find_broker_setting(value.first) != nullptr ||
               value.first.starts_with(mirror_setting::kPrefix);
    };
    if (values->size() > kMaxSettings) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{}: too large: the limit is {} settings", name, kMaxSettings));
    }
    if (std::ranges::any_of(*values, is_known)) return values;
    const std::string_view near =
        values->empty() ? "" : nearest_broker_setting(values->front().first);
    const std::string hint =
        near.empty() ? "" : fmt::format("; did you mean {} for {}?", near, values->front().first);
    return fail(ErrorCode::invalid_config,
                fmt::format("{}: not a configuration file: it contains no known setting (see "
                            "docs/CONFIG.md); omit the file to use the defaults{}",
                            name, hint));
}

/// Gives a plugin's settings their default prefix, under which the table has them.
void normalize_prefix(Entries& entries, TextKey prefix_key) {
    const std::string prefix(entries.text(prefix_key));
    const std::string standard = Settings().text(prefix_key);
    if (prefix.empty() || prefix == standard) return;
    for (Entry& entry : entries.all) {
        if (!entry.key.starts_with(prefix) || is_setting(entry.key)) continue;
        std::string renamed = standard + entry.key.substr(prefix.size());
        if (is_setting(renamed)) entry.key = std::move(renamed);
    }
}

/// Replaces references to providers in the values of settings. Returns the keys that had one.
Result<std::set<std::string>> resolve(const Sources& sources, std::vector<Entry>& entries) {
    KeyValues all;
    for (const Entry& entry : entries) all.emplace_back(entry.key, entry.value);
    TRY(const ConfigProviders providers,
        ConfigProviders::make(all, sources.environment, sources.read_file));
    std::erase_if(entries, [](const Entry& entry) { return is_about_one_provider(entry.key); });
    std::set<std::string> provided;
    for (Entry& entry : entries) {
        if (!is_setting(entry.key)) continue;
        const std::string written = entry.value;
        const Status resolved = providers.resolve_entry(entry);
        if (!resolved) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("{}: {}={}", entry.from, entry.key, resolved.error().detail));
        }
        if (entry.value != written) provided.insert(entry.key);
    }
    return provided;
}

constexpr std::string_view kHowToIgnoreVariables =
    "to ignore such variables, set ottla.environment.enable=false";
/// These variables set ottla.environment.enable itself, and the later one wins.
constexpr std::array kVariablesOfSwitch{"KAFKA_CFG_OTTLA_ENVIRONMENT_ENABLE",
                                        "KAFKA_OTTLA_ENVIRONMENT_ENABLE"};

/// Whether `text` has the whole name, and not only a longer one that contains it.
bool mentions_setting(std::string_view text, std::string_view name) {
    const auto is_letter = [text](size_t at) {
        return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
    };
    for (size_t at = text.find(name); at != std::string_view::npos; at = text.find(name, at + 1)) {
        const size_t end = at + name.size();
        const bool continues = is_letter(end) || (is_letter(end + 1) && text[end] == '.');
        if (!continues && (at == 0 || (!is_letter(at - 1) && text[at - 1] != '.'))) return true;
    }
    return false;
}

/// The usual order of sources holds for this setting too. `validate` reports an invalid value.
bool uses_variables(const Sources& sources, const KeyValues& of_file, const KeyValues& overrides) {
    Entries entries;
    entries.add(of_file, Settings::Source::file, "");
    for (const char* const name : kVariablesOfSwitch) {
        if (const auto own = sources.environment.find(name); own != sources.environment.end())
            entries.set(setting::kOttlaEnvironmentEnable.name, own->second);
    }
    entries.add(overrides, Settings::Source::command_line, "");
    return ascii_lower(entries.text(setting::kOttlaEnvironmentEnable.name)) != "false";
}

Status add_variables(const Sources& sources,
                     const std::map<std::string, std::string>& environment,
                     const KeyValues& of_file,
                     Collected& collected) {
    auto found = from_environment(environment, of_file);
    if (!found && !sources.is_image)
        found.error().detail += fmt::format(" ({})", kHowToIgnoreVariables);
    TRY(EnvironmentSettings variables, std::move(found));
    auto secrets = mounted_secrets(environment, sources.read_file);
    if (!secrets && !sources.is_image && secrets.error().detail.starts_with("KAFKA_SSL_"))
        secrets.error().detail += fmt::format(" ({})", kHowToIgnoreVariables);
    TRY(const KeyValues mounted, std::move(secrets));
    collected.entries.add(variables.values, Settings::Source::environment, "environment");
    collected.entries.add(mounted, Settings::Source::environment, "mounted files");
    follow_mounted_passwords(environment, collected.entries);
    collected.requires_crl = requires_revocation_checks(environment);
    collected.warnings = std::move(variables.warnings);
    if (sources.is_image) return {};
    collected.variables = std::move(variables.names);
    for (const auto& [key, value] : mounted) collected.variables[key] = mounted_variable_of(key);
    return {};
}

bool takes_effect(std::string_view key) {
    const Setting* const row = find_broker_setting(key);
    return row != nullptr ? row->honoured() : is_setting(key);
}

/// A variable that was meant for an application is easy to overlook beside a file.
std::vector<std::string> variable_notes(const VariableNames& variables) {
    std::vector<std::string> notes;
    for (const auto& [key, variable] : variables) {
        if (takes_effect(key))
            notes.push_back(fmt::format("the environment variable {} sets {}", variable, key));
    }
    return notes;
}

Result<Configured> validate_entries(Collected& collected) {
    Collector collector(std::move(collected.warnings));
    for (const Entry& entry : collected.entries.all) TRY_STATUS(collector.take(entry));
    TRY_STATUS(collector.mark_sensitive(collected.provided));
    TRY_STATUS(collector.check_quorum());
    return std::move(collector).finish();
}

}  // namespace

Result<std::pair<std::string, std::string>> parse_override(std::string_view text) {
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos || equals == 0) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("--override {}: must be key=value", text));
    }
    return std::pair{std::string(text.substr(0, equals)), std::string(text.substr(equals + 1))};
}

SensitiveSettings Collected::sensitive() const {
    std::vector<std::string> names =
        split_list(entries.text(setting::kOttlaSensitiveSettings.name));
    names.insert(names.end(), provided.begin(), provided.end());
    return SensitiveSettings(std::move(names));
}

Result<Collected> collect(const Sources& sources) {
    Collected collected;
    Entries& entries = collected.entries;
    KeyValues of_file;
    if (!sources.file_name.empty()) {
        TRY(of_file, read_file_text(sources));
        entries.add(of_file, Settings::Source::file, sources.file_name);
    }
    KeyValues overrides;
    for (const std::string& text : sources.overrides) {
        TRY(auto pair, parse_override(text));
        overrides.push_back(std::move(pair));
    }
    std::map<std::string, std::string> environment = sources.environment;
    if (!uses_variables(sources, of_file, overrides)) {
        if (sources.is_image) {
            return fail(ErrorCode::invalid_config,
                        "ottla.environment.enable cannot be false in the container image, which "
                        "is configured by its variables");
        }
        // Kafka's scripts pass KAFKA_OPTS to the broker everywhere, and it refers to the other three.
        std::erase_if(environment, [](const auto& one) {
            return one.first != "KAFKA_OPTS" && one.first != "HOME" && one.first != "USER" &&
                   one.first != "PWD" && std::ranges::count(kVariablesOfSwitch, one.first) == 0;
        });
    }
    TRY_STATUS(add_variables(sources, environment, of_file, collected));
    entries.add(overrides, Settings::Source::command_line, "--override");
    for (const auto& [key, value] : overrides) collected.variables.erase(key);
    normalize_prefix(entries, setting::kRemoteLogStorageManagerImplPrefix);
    normalize_prefix(entries, setting::kRemoteLogMetadataManagerImplPrefix);
    auto provided = resolve(sources, entries.all);
    if (!provided) {
        return std::unexpected(explain_configuration_error(
            std::move(provided).error(), collected.sensitive(), collected.variables));
    }
    collected.provided = *std::move(provided);
    if (!sources.file_name.empty()) collected.notes = variable_notes(collected.variables);
    return collected;
}

Result<Configured> validate(Collected collected) {
    Result<Configured> configured = validate_entries(collected);
    if (!configured) {
        return std::unexpected(explain_configuration_error(
            std::move(configured).error(), collected.sensitive(), collected.variables));
    }
    configured->variables = std::move(collected.variables);
    configured->notes = std::move(collected.notes);
    configured->key_sources.requires_crl = collected.requires_crl;
    return configured;
}

Error explain_configuration_error(Error error,
                                  const SensitiveSettings& sensitive,
                                  const VariableNames& variables) {
    error.detail = sensitive.scrubbed(error.detail);
    std::vector<std::string> origins;
    std::set<std::string_view> in_effect;
    for (const auto& [key, variable] : variables) {
        if (variable == "KAFKA_OPTS") continue;  // It cannot be ignored.
        if (takes_effect(key)) in_effect.insert(variable);
        // The error for a listener's setting may have only the general name.
        const Setting* const general = find_listener_setting(key);
        const bool is_mentioned =
            mentions_setting(error.detail, key) ||
            (general != nullptr && mentions_setting(error.detail, general->name));
        if (is_mentioned && (is_setting(key) || key == "zookeeper.connect"))
            origins.push_back(fmt::format("{} comes from the variable {}", key, variable));
    }
    if (!origins.empty()) {
        error.detail += fmt::format(" ({}; {})", fmt::join(origins, ", "), kHowToIgnoreVariables);
    } else if (!in_effect.empty()) {
        // An error about a directory or an address names no setting.
        error.detail += fmt::format(
            " (variables in effect: {}; if they are meant for another program, set "
            "ottla.environment.enable=false)",
            fmt::join(in_effect, ", "));
    }
    return error;
}

Result<Configured> configure(const Sources& sources) {
    TRY(Collected collected, collect(sources));
    return validate(std::move(collected));
}

}  // namespace ottla::app
