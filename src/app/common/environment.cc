// SPDX-License-Identifier: Apache-2.0
#include "app/common/environment.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "app/common/mounted_secrets.h"
#include "base/java_text.h"
#include "base/listener_settings.h"

namespace ottla::app {
namespace {

constexpr std::string_view kPrefix = "KAFKA_";
constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_";
constexpr std::string_view kBitnamiTlsPrefix = "KAFKA_TLS_";
constexpr std::string_view kBitnamiClientAuth = "_CLIENT_AUTH";

/// Where two variables name one setting, the later form wins.
enum class Form : uint8_t { shorthand, bitnami, official };

struct Variable {
    std::string key;
    Form form;
    std::string_view name{};
    std::string_view value{};
};

bool steers_the_jvm(std::string_view name) {
    static constexpr std::string_view kPrefixes[] = {
        "KAFKA_HEAP_OPTS", "KAFKA_OPTS",   "KAFKA_JMX_", "KAFKA_LOG4J_", "KAFKA_JVM_",
        "KAFKA_GC_",       "KAFKA_TOOLS_", "KAFKA_HOME", "KAFKA_VERSION"};
    return std::ranges::any_of(kPrefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

void replace_all(std::string& text, std::string_view from, std::string_view to) {
    for (size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size()) {
        text.replace(at, from.size(), to);
    }
}

std::string dotted(std::string_view name) {
    std::string key = ascii_lower(name);
    replace_all(key, "_", ".");
    replace_all(key, "...", "-");
    replace_all(key, "..", "_");
    return key;
}

/// Nothing for a variable that is no setting.
std::optional<Variable> classify(std::string_view name) {
    if (name == "CLUSTER_ID") return Variable{"cluster.id", Form::shorthand};
    if (name == "KAFKA_KRAFT_CLUSTER_ID") return Variable{"cluster.id", Form::official};
    if (!name.starts_with(kPrefix) || steers_the_jvm(name) || names_mounted_secret(name)) {
        return std::nullopt;
    }
    if (name == "KAFKA_TLS_CLIENT_AUTH") return Variable{"ssl.client.auth", Form::shorthand};
    if (name.starts_with(kBitnamiTlsPrefix) && name.ends_with(kBitnamiClientAuth)) {
        name.remove_prefix(kBitnamiTlsPrefix.size());
        name.remove_suffix(kBitnamiClientAuth.size());
        return Variable{listener_prefix(name) + "ssl.client.auth", Form::shorthand};
    }
    if (!name.starts_with(kBitnamiPrefix)) {
        return Variable{dotted(name.substr(kPrefix.size())), Form::official};
    }
    std::string key = dotted(name.substr(kBitnamiPrefix.size()));
    replace_all(key, "sasl.ssl", "sasl_ssl");
    replace_all(key, "sasl.plaintext", "sasl_plaintext");
    return Variable{std::move(key), Form::bitnami};
}

/// The variable that wins for each key.
std::map<std::string, Variable> choose(const std::map<std::string, std::string>& environment,
                                       std::vector<std::string>& warnings) {
    std::vector<Variable> variables;
    for (const auto& [name, value] : environment) {
        std::optional<Variable> variable = classify(name);
        if (!variable) continue;
        const bool is_optional = variable->form == Form::shorthand || variable->key == "cluster.id";
        if (value.empty() && is_optional) continue;
        variables.push_back({std::move(variable->key), variable->form, name, value});
    }
    std::ranges::sort(variables, {},
                      [](const Variable& one) { return std::pair(one.form, one.name); });
    std::map<std::string, Variable> chosen;
    for (const Variable& variable : variables) {
        const auto [at, is_new] = chosen.try_emplace(variable.key, variable);
        // An image gives CLUSTER_ID a default, so that one is often overridden.
        if (at->second.value != variable.value && at->second.name != "CLUSTER_ID") {
            warnings.push_back(fmt::format("environment: {} is ignored, because {} sets {} too",
                                           at->second.name, variable.name, variable.key));
        }
        at->second = variable;
    }
    return chosen;
}

}  // namespace

Result<EnvironmentSettings> from_environment(const std::map<std::string, std::string>& environment,
                                             const KeyValues& of_file) {
    EnvironmentSettings settings;
    const std::map<std::string, Variable> chosen = choose(environment, settings.warnings);
    for (const auto& [key, variable] : chosen) {
        // Compose makes an empty variable of an unset ${NAME}, and that must not silently remove protection.
        if (variable.value.empty() && !trimmed_property(of_file, key).empty()) {
            const bool is_ignored = variable.form == Form::bitnami;
            settings.warnings.push_back(fmt::format(
                "environment: {} is empty, and {} the value of {} in the configuration file",
                variable.name, is_ignored ? "is ignored in favor of" : "removes", key));
            if (is_ignored) continue;
        }
        const bool is_literal = key.starts_with("ottla.") || key == "cluster.id";
        auto value = is_literal ? std::string(variable.value) : unescape_property(variable.value);
        if (!value) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("environment: {}: {}", variable.name, value.error().detail));
        }
        if (*value != variable.value) {
            settings.warnings.push_back(fmt::format(
                R"(environment: backslashes in {} are escape characters, as in Kafka's images; )"
                R"(write \\ for a backslash)",
                variable.name));
        }
        settings.values.emplace_back(key, *std::move(value));
        settings.names.emplace(key, variable.name);
    }
    if (environment.contains("KAFKA_CFG_SSL_KEYSTORE_LOCATION") &&
        !chosen.contains("ssl.client.auth")) {
        settings.warnings.emplace_back(
            "environment: Bitnami's image requires client certificates by default, and Ottla does "
            "not; set KAFKA_TLS_CLIENT_AUTH to required or none");
    }
    return settings;
}

std::map<std::string, std::string> environment_variables() {
    std::map<std::string, std::string> variables;
    for (char** entry = environ; *entry != nullptr; ++entry) {
        const std::string_view text(*entry);
        const size_t equals = text.find('=');
        if (equals == std::string_view::npos) continue;
        variables.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
    return variables;
}

}  // namespace ottla::app
