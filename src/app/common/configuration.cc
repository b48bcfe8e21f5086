// SPDX-License-Identifier: Apache-2.0
#include "app/common/configuration.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>

#include "app/common/config_providers.h"
#include "app/common/mounted_secrets.h"
#include "base/listener_settings.h"
#include "node/protection.h"

namespace ottla::app {

namespace {

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\f'; }

std::string_view without_leading_blanks(std::string_view text) {
    while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
    return text;
}

/// Whether the line goes on below: an odd number of backslashes at its end.
bool continues(std::string_view line) {
    size_t backslashes = 0;
    while (backslashes < line.size() && line[line.size() - 1 - backslashes] == '\\') ++backslashes;
    return backslashes % 2 == 1;
}

std::string_view take_line(std::string_view& text) {
    const size_t end = text.find('\n');
    std::string_view line = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
}

/// A logical line with its continuations joined; empty for comments and blank lines.
std::string take_logical_line(std::string_view& text) {
    std::string_view line = without_leading_blanks(take_line(text));
    if (line.starts_with('#') || line.starts_with('!')) return {};
    std::string whole(line);
    while (continues(whole) && !text.empty()) {
        whole.pop_back();
        whole += without_leading_blanks(take_line(text));
    }
    return whole;
}

char unescaped(char c) {
    switch (c) {
        case 't': return '\t';
        case 'n': return '\n';
        case 'r': return '\r';
        case 'f': return '\f';
        default: return c;
    }
}

std::pair<std::string, std::string> split_property(std::string_view line) {
    std::string key;
    size_t at = 0;
    for (; at < line.size(); ++at) {
        const char c = line[at];
        if (c == '\\' && at + 1 < line.size()) {
            key += unescaped(line[++at]);
        } else if (c == '=' || c == ':' || is_blank(c)) {
            break;
        } else {
            key += c;
        }
    }
    std::string_view rest = without_leading_blanks(line.substr(at));
    if (rest.starts_with('=') || rest.starts_with(':')) rest.remove_prefix(1);
    rest = without_leading_blanks(rest);
    std::string value;
    for (size_t i = 0; i < rest.size(); ++i) {
        if (rest[i] == '\\' && i + 1 < rest.size()) {
            value += unescaped(rest[++i]);
        } else {
            value += rest[i];
        }
    }
    return {std::move(key), std::move(value)};
}

/// Variables of Kafka's official image that are not settings.
bool steers_the_jvm(std::string_view name) {
    static constexpr std::array<std::string_view, 9> kPrefixes = {
        "KAFKA_HEAP_OPTS", "KAFKA_OPTS",   "KAFKA_JMX_", "KAFKA_LOG4J_", "KAFKA_JVM_",
        "KAFKA_GC_",       "KAFKA_TOOLS_", "KAFKA_HOME", "KAFKA_VERSION"};
    return std::ranges::any_of(kPrefixes,
                               [name](std::string_view p) { return name.starts_with(p); });
}

/// What the images of Apache, Confluent and Bitnami call the id of a new cluster.
constexpr std::array<std::string_view, 3> kClusterIds = {"CLUSTER_ID", "KAFKA_CLUSTER_ID",
                                                         "KAFKA_KRAFT_CLUSTER_ID"};

std::string setting_of_variable(std::string_view name) {
    std::string key;
    for (size_t at = 0; at < name.size();) {
        if (name[at] != '_') {
            key += static_cast<char>(name[at] >= 'A' && name[at] <= 'Z' ? name[at] + 32 : name[at]);
            ++at;
            continue;
        }
        size_t run = 1;
        while (run < 3 && at + run < name.size() && name[at + run] == '_') ++run;
        key += run == 1 ? '.' : run == 2 ? '_' : '-';
        at += run;
    }
    return key;
}

class Collector {
public:
    /// `from` says where a value stands: a file's name, "environment", "--override".
    Status take(const KeyValues& values, Settings::Source source, std::string_view from) {
        for (const auto& [key, value] : values) {
            const Status done = configured_.settings.set(key, value, source);
            if (find_listener_setting(key) != nullptr) of_listeners_.insert(key);
            if (done) continue;
            if (done.error().code != ErrorCode::not_found) {
                return fail(ErrorCode::invalid_config,
                            fmt::format("{}: {}", from, done.error().detail));
            }
            if (key == "zookeeper.connect") zookeeper_in_ = from;
            warn_unknown(key, from);
        }
        return {};
    }
    /// In addition to those that the operator has named.
    Status mark_sensitive(std::set<std::string> keys) {
        if (keys.empty()) return {};
        constexpr std::string_view kSensitive = "ottla.sensitive.settings";
        Settings& settings = configured_.settings;
        for (std::string& key : settings.list(kSensitive)) keys.insert(std::move(key));
        return settings.set(kSensitive, fmt::to_string(fmt::join(keys, ",")),
                            Settings::Source::command_line);
    }
    /// Kafka 4 passes over what is left of ZooKeeper's time in a configuration that names its roles.
    Status check_quorum() const {
        if (zookeeper_in_.empty() || configured_.settings.is_set("process.roles")) return {};
        return fail(
            ErrorCode::invalid_config,
            fmt::format(
                "{}: zookeeper.connect without process.roles is a broker that follows "
                "ZooKeeper, which Ottla cannot; let Apache Kafka 3.9 migrate the cluster to "
                "KRaft first",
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
                    fmt::format("{} is without effect in this version", row.name));
            }
        }
        warn_of_unknown_listeners();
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
                fmt::format("{} names no listener of this node, ignored (it reads {}*)", key,
                            fmt::join(prefixes, "*, ")));
        }
    }
    void warn_unknown(std::string_view key, std::string_view from) {
        const std::string_view near = nearest_broker_setting(key);
        configured_.warnings.push_back(
            near.empty() ? fmt::format("{}: unknown setting {}, ignored", from, key)
                         : fmt::format("{}: unknown setting {}, ignored (did you mean {}?)", from,
                                       key, near));
    }
    Configured configured_;
    std::set<std::string> of_listeners_;
    std::string zookeeper_in_;  ///< where zookeeper.connect stands
};

Result<KeyValues> read_file_text(const Sources& sources) {
    const std::string& name = sources.file_name;
    const bool yaml = name.ends_with(".yaml") || name.ends_with(".yml");
    auto values = yaml ? parse_yaml(sources.file_text) : parse_properties(sources.file_text);
    if (!values) {
        return fail(ErrorCode::invalid_config, fmt::format("{}: {}", name, values.error().detail));
    }
    const auto is_known = [](const auto& value) {
        return find_broker_setting(value.first) != nullptr;
    };
    if (std::ranges::any_of(*values, is_known)) return values;
    return fail(
        ErrorCode::invalid_config,
        fmt::format("{}: not a configuration: it has no known setting (docs/CONFIG.md lists them); "
                    "without a file everything has its default",
                    name));
}

/// What belongs to the providers has done its duty. Returns the keys whose values they gave.
Result<std::vector<std::string>> resolve(const ConfigProviders& providers,
                                         KeyValues& values,
                                         std::string_view from) {
    std::erase_if(values, [](const auto& pair) { return is_about_one_provider(pair.first); });
    std::vector<std::string> provided;
    for (auto& [key, value] : values) {
        auto resolved = providers.resolve(value);
        if (!resolved) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("{}: {}={}", from, key, resolved.error().detail));
        }
        if (*resolved != value) provided.push_back(key);
        value = *std::move(resolved);
    }
    return provided;
}

}  // namespace

Result<KeyValues> parse_properties(std::string_view text) {
    KeyValues values;
    while (!text.empty()) {
        const std::string line = take_logical_line(text);
        if (line.empty()) continue;
        auto property = split_property(line);
        if (property.first.empty()) {
            return fail(ErrorCode::invalid_config, fmt::format("a line without a key: '{}'", line));
        }
        values.push_back(std::move(property));
    }
    return values;
}

KeyValues from_environment(const std::map<std::string, std::string>& environment) {
    static constexpr std::string_view kPrefix = "KAFKA_";
    KeyValues values;
    for (const auto& [name, value] : environment) {
        if (std::ranges::find(kClusterIds, name) != kClusterIds.end()) {
            values.emplace_back("cluster.id", value);
            continue;
        }
        const bool is_setting = !steers_the_jvm(name) && !names_mounted_secret(name);
        if (!name.starts_with(kPrefix) || !is_setting) continue;
        values.emplace_back(setting_of_variable(std::string_view(name).substr(kPrefix.size())),
                            value);
    }
    return values;
}

Result<std::pair<std::string, std::string>> parse_override(std::string_view text) {
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos || equals == 0) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("--override {}: must be key=value", text));
    }
    return std::pair{std::string(text.substr(0, equals)), std::string(text.substr(equals + 1))};
}

Result<Configured> configure(const Sources& sources) {
    struct Layer {
        KeyValues values;
        Settings::Source source;
        std::string_view name;
    };
    std::vector<Layer> layers;
    if (!sources.file_name.empty()) {
        TRY(KeyValues values, read_file_text(sources));
        layers.push_back({std::move(values), Settings::Source::file, sources.file_name});
    }
    layers.push_back(
        {from_environment(sources.environment), Settings::Source::environment, "environment"});
    layers.push_back({sources.mounted, Settings::Source::environment, "mounted files"});
    Layer overrides{{}, Settings::Source::command_line, "--override"};
    for (const std::string& text : sources.overrides) {
        TRY(auto pair, parse_override(text));
        overrides.values.push_back(std::move(pair));
    }
    layers.push_back(std::move(overrides));
    KeyValues all;
    for (const Layer& layer : layers) std::ranges::copy(layer.values, std::back_inserter(all));
    TRY(const ConfigProviders providers,
        ConfigProviders::make(all, sources.environment, sources.read_file));
    Collector collector;
    std::set<std::string> provided;
    for (Layer& layer : layers) {
        TRY(const auto keys, resolve(providers, layer.values, layer.name));
        provided.insert(keys.begin(), keys.end());
        TRY_STATUS(collector.take(layer.values, layer.source, layer.name));
    }
    TRY_STATUS(collector.mark_sensitive(std::move(provided)));
    TRY_STATUS(collector.check_quorum());
    return std::move(collector).finish();
}

}  // namespace ottla::app
