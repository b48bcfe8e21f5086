// SPDX-License-Identifier: Apache-2.0
#include "app/common/mounted_secrets.h"

#include <algorithm>
#include <cstdlib>

namespace ottla::app {

namespace {

constexpr std::string_view kFolder = "/etc/kafka/secrets/";

struct Variable {
    std::string_view name;
    std::string_view setting;
    bool is_password;
};
constexpr Variable kVariables[] = {
    {"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location", false},
    {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location", false},
    {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password", true},
    {"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password", true},
    {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password", true}};

std::string without_line_end(std::string text) {
    while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
    return text;
}

}  // namespace

std::string java_property(std::string_view options, std::string_view name) {
    const std::string option = "-D" + std::string(name) + "=";
    const size_t at = options.rfind(option);
    if (at == std::string_view::npos) return {};
    const std::string_view rest = options.substr(at + option.size());
    return std::string(rest.substr(0, rest.find_first_of(" \t\r\n")));
}

std::string kafka_opts_property(std::string_view name) {
    const char* const options = std::getenv("KAFKA_OPTS");
    return options == nullptr ? "" : java_property(options, name);
}

void adopt_krb5_conf() {
    const std::string file = kafka_opts_property("java.security.krb5.conf");
    if (!file.empty()) setenv("KRB5_CONFIG", file.c_str(), 1);
}

bool names_mounted_secret(std::string_view variable) {
    return std::ranges::find(kVariables, variable, &Variable::name) != std::end(kVariables);
}

Result<KeyValues> mounted_secrets(const std::map<std::string, std::string>& environment, ReadFile read) {
    KeyValues values;
    const auto value_of = [&environment](std::string_view name) {
        const auto found = environment.find(std::string(name));
        return found == environment.end() ? std::string() : found->second;
    };
    for (const Variable& variable : kVariables) {
        const std::string name = value_of(variable.name);
        if (name.empty()) continue;
        std::string value = std::string(kFolder) + name;
        if (variable.is_password) {
            TRY(std::string content, read(value));
            value = without_line_end(std::move(content));
        }
        values.emplace_back(variable.setting, std::move(value));
    }
    if (const std::string file = java_property(value_of("KAFKA_OPTS"), kJaasFileProperty);
        !file.empty()) {
        TRY(std::string content, read(file));
        values.emplace_back("ottla.jaas.config", std::move(content));
    }
    if (std::string user = value_of("RP_BOOTSTRAP_USER"); !user.empty()) {
        values.emplace_back("ottla.first.users", std::move(user));
    }
    return values;
}

}  // namespace ottla::app
