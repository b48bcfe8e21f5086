// SPDX-License-Identifier: Apache-2.0
#include "app/common/mounted_secrets.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/java_text.h"
#include "security/jaas.h"

namespace ottla::app {

namespace {

constexpr std::string_view kFolder = "/etc/kafka/secrets/";

struct SecretVariable {
    std::string_view name;
    std::string_view setting;
    bool is_password;
};
constexpr SecretVariable kVariables[] = {
    {"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location", false},
    {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location", false},
    {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password", true},
    {"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password", true},
    {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password", true}};

std::string without_line_end(std::string text) {
    while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
    return text;
}

using VariableMap = std::map<std::string, std::string>;

std::string variable_value(const VariableMap& environment, std::string_view name) {
    const auto found = environment.find(std::string(name));
    return found == environment.end() ? std::string() : found->second;
}

/// Empty if Java would not know it either.
std::string system_property(const VariableMap& environment, std::string_view name) {
    std::string value = java_property(variable_value(environment, "KAFKA_OPTS"), name);
    if (!value.empty()) return value;
    if (name == "/" || name == "file.separator") return "/";
    if (name == "user.home") return variable_value(environment, "HOME");
    if (name == "user.name") return variable_value(environment, "USER");
    return name == "user.dir" ? variable_value(environment, "PWD") : "";
}

/// Nothing if a property is not defined. `${{...}}` is no reference.
std::optional<std::string> expand_properties(const VariableMap& environment,
                                             std::string_view text) {
    std::string expanded;
    while (true) {
        const size_t begin = text.find("${");
        const size_t end = begin == std::string_view::npos ? begin : text.find('}', begin);
        if (end == std::string_view::npos) return expanded.append(text);
        if (text[begin + 2] == '{') {
            expanded += text.substr(0, end + 1);
        } else {
            const std::string value =
                system_property(environment, text.substr(begin + 2, end - begin - 2));
            if (value.empty()) return std::nullopt;
            expanded.append(text.substr(0, begin)).append(value);
        }
        text.remove_prefix(end + 1);
    }
}

Status expand_options(const VariableMap& environment, security::JaasModule& module) {
    for (auto& [option, value] : module.options) {
        auto expanded = expand_properties(environment, value);
        if (!expanded) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("the JAAS option {} refers to ${{NAME}}, but KAFKA_OPTS has no "
                                    "-DNAME=VALUE for it",
                                    option));
        }
        value = *std::move(expanded);
    }
    return {};
}

}  // namespace

Result<std::string> read_jaas_file(const VariableMap& environment, ReadFile read) {
    std::string name = system_property(environment, "java.security.auth.login.config");
    // Java takes a second '=' (this file and no other), and a URL.
    if (name.starts_with('=')) name.erase(0, 1);
    if (name.starts_with("file:")) name.erase(0, name.starts_with("file:///") ? 7 : 5);
    if (name.empty()) return name;
    TRY(std::string text, read(name));
    if (!text.contains("${")) return text;
    auto file = security::parse_jaas_file(text);
    if (!file) return text;  // Reported where a login needs the file.
    for (auto& [context, modules] : *file) {
        for (security::JaasModule& module : modules) {
            const Status expanded = expand_options(environment, module);
            if (!expanded)
                return fail(expanded.error().code, name + ": " + expanded.error().detail);
        }
    }
    return security::jaas_file_text(*file);
}

std::string java_property(std::string_view options, std::string_view name) {
    const std::string option = "-D" + std::string(name) + "=";
    const size_t at = options.rfind(option);
    if (at == std::string_view::npos) return {};
    const std::string_view rest = options.substr(at + option.size());
    return std::string(rest.substr(0, rest.find_first_of(" \t\r\n")));
}

void adopt_krb5_conf() {
    const char* const options = std::getenv("KAFKA_OPTS");
    const std::string file = java_property(options ? options : "", "java.security.krb5.conf");
    if (!file.empty()) setenv("KRB5_CONFIG", file.c_str(), 1);
}

void follow_mounted_passwords(const VariableMap& environment, Entries& entries) {
    for (const SecretVariable& variable : kVariables) {
        const std::string name = variable_value(environment, variable.name);
        if (!name.empty() && variable.is_password)
            entries.follow_file(variable.setting, std::string(kFolder) + name);
    }
}

bool requires_revocation_checks(const VariableMap& environment) {
    std::string value = system_property(environment, "com.sun.net.ssl.checkRevocation");
    std::erase_if(value, [](char c) { return c == '"' || c == '\''; });
    return ascii_lower(value) == "true";
}

std::string_view mounted_variable_of(std::string_view setting) {
    const auto* const found = std::ranges::find(kVariables, setting, &SecretVariable::setting);
    if (found != std::end(kVariables)) return found->name;
    return setting == "ottla.first.users" ? "RP_BOOTSTRAP_USER" : "KAFKA_OPTS";
}

bool names_mounted_secret(std::string_view variable) {
    return std::ranges::find(kVariables, variable, &SecretVariable::name) != std::end(kVariables);
}

Result<KeyValues> mounted_secrets(const std::map<std::string, std::string>& environment,
                                  ReadFile read) {
    KeyValues values;
    for (const SecretVariable& variable : kVariables) {
        const std::string name = variable_value(environment, variable.name);
        if (name.empty()) continue;
        std::string value = std::string(kFolder) + name;
        if (variable.is_password) {
            auto file = read(value);
            if (!file) file.error().detail.insert(0, fmt::format("{}: ", variable.name));
            TRY(const std::string content, std::move(file));
            value = without_line_end(std::string(without_byte_order_mark(content)));
        }
        values.emplace_back(variable.setting, std::move(value));
    }
    TRY(std::string logins, read_jaas_file(environment, read));
    if (!logins.empty()) values.emplace_back("ottla.jaas.config", std::move(logins));
    if (std::string user = variable_value(environment, "RP_BOOTSTRAP_USER"); !user.empty()) {
        values.emplace_back("ottla.first.users", std::move(user));
    }
    return values;
}

}  // namespace ottla::app
