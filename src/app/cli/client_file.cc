// SPDX-License-Identifier: Apache-2.0
#include "app/cli/client_file.h"

#include <fmt/format.h>

#include "app/cli/repeated_notices.h"
#include "app/common/config_providers.h"
#include "app/common/environment.h"
#include "app/common/mounted_secrets.h"
#include "app/common/text_file.h"
#include "base/java_text.h"
#include "config/node_facts.h"
#include "config/tls_settings.h"
#include "security/login_config.h"

namespace ottla::app {

namespace {

std::unexpected<Error> bad_client_file(const std::string& file, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("{}: {}", file, why));
}

/// False for the settings of brokers, which Kafka's clients do not validate, and for unknown ones.
bool is_client_setting(std::string_view name) {
    if (name == "client.id" || name == "security.protocol" || name == "sasl.mechanism") return true;
    for (const std::string_view of_brokers :
         {"ssl.allow.", "ssl.client.", "ssl.principal.", "sasl.server."}) {
        if (name.starts_with(of_brokers)) return false;
    }
    return (name.starts_with("ssl.") || name.starts_with("sasl.")) &&
           find_broker_setting(name) != nullptr;
}

Result<KeyValues> read_with_lines(const std::string& name, std::vector<size_t>* lines) {
    TRY(const std::string text, read_file_up_to(name, kMaxSettingsFile));
    auto values = parse_properties(text, lines);
    if (!values) return bad_client_file(name, values.error().detail);
    if (values->size() > kMaxSettings)
        return bad_client_file(name,
                               fmt::format("too large: the limit is {} settings", kMaxSettings));
    return values;
}

Result<TlsProfilePtr> read_tls(const std::string& file, const KeyValues& values) {
    Settings settings;
    for (const auto& [name, value] : values) {
        if (!name.starts_with("ssl.")) continue;
        const Status set = settings.set(name, value, Settings::Source::file);
        if (!set) return bad_client_file(file, set.error().detail);
    }
    broker::KeyFiles files;
    for (const std::string& path : broker::store_files(settings, "")) {
        TRY(files[path], read_text_file(path));
    }
    return broker::connecting_profile(settings, "", files);
}

Result<security::JaasModule> find_login(const KeyValues& values, std::string_view mechanism) {
    const std::string entry = trimmed_property(values, "sasl.jaas.config");
    if (!entry.empty()) return security::parse_jaas_entry(entry);
    TRY(const std::string text, read_jaas_file(environment_variables(), &read_text_file));
    TRY(security::JaasFile contexts, security::parse_jaas_file(text));
    const std::vector<security::JaasModule>& modules = contexts["KafkaClient"];
    for (const security::JaasModule& module : modules) {
        if (module.is(security::login_module_of(mechanism))) return module;
    }
    // The modules of PLAIN and SCRAM both give a name and a password, and Java takes either.
    if (!modules.empty()) return modules.front();
    return fail(ErrorCode::invalid_config,
                "SASL requires sasl.jaas.config with the client's credentials");
}

Result<security::SaslIdentity> read_identity(const std::string& file, const KeyValues& values) {
    Settings settings;
    for (const auto& [name, value] : values) {
        if (!name.starts_with("sasl.") || find_broker_setting(name) == nullptr) continue;
        const Status set = settings.set(name, value, Settings::Source::file);
        if (!set) return bad_client_file(file, set.error().detail);
    }
    std::string mechanism = trimmed_property(values, "sasl.mechanism");
    const bool is_default = mechanism.empty();
    if (is_default) mechanism = security::kGssapi;
    const auto module = find_login(values, mechanism);
    if (!module) return bad_client_file(file, module.error().detail);
    if (is_default && !module->is(security::login_module_of(mechanism))) {
        return bad_client_file(file, "SASL needs sasl.mechanism, unless it is GSSAPI");
    }
    auto identity = security::read_login(*module, settings, "", mechanism);
    if (!identity) return bad_client_file(file, identity.error().detail);
    return identity;
}

}  // namespace

Result<KeyValues> read_properties_file(const std::string& name) {
    return read_with_lines(name, nullptr);
}

Result<KeyValues> read_checked_properties(const std::optional<std::string>& file,
                                          const std::vector<std::string>& overrides,
                                          PropertyUser user) {
    KeyValues values;
    std::vector<size_t> lines;
    if (file) {
        TRY(values, read_with_lines(*file, &lines));
    }
    for (const std::string& text : overrides) {
        const size_t equals = text.find('=');
        if (equals == std::string::npos)
            return fail(ErrorCode::invalid_argument,
                        fmt::format("property {}: must be key=value", text));
        values.emplace_back(java_trim(text.substr(0, equals)), text.substr(equals + 1));
    }
    const auto providers = ConfigProviders::make(values, environment_variables(), &read_text_file);
    if (!providers) return bad_client_file(file.value_or("properties"), providers.error().detail);
    KeyValues checked;
    RepeatedNotices warnings;
    for (size_t i = 0; i < values.size(); ++i) {
        const auto& [key, written] = values[i];
        if (find_property(values, key) != &written) continue;  // Overridden.
        const bool is_in_file = i < lines.size();
        const std::string where =
            is_in_file ? fmt::format("{}: line {}", *file, lines[i]) : "command line";
        const auto value = providers->resolve(written);
        if (!value && (is_client_setting(key) || is_obeyed(user, key)))
            return bad_client_file(where, key + "=" + value.error().detail);
        checked.emplace_back(key, value.value_or(written));
        const auto warning = check_property(user, key, checked.back().second, is_in_file, values);
        if (!warning) return fail(warning.error().code, where + ": " + warning.error().detail);
        if (!warning->empty()) warnings.add("warning: " + where, *warning);
    }
    return checked;
}

Result<client::ConnectionOptions> connection_options(const std::string& name, KeyValues values) {
    std::erase_if(values, [](const auto& entry) { return !is_client_setting(entry.first); });
    const std::string written = trimmed_property(values, "security.protocol");
    const std::string protocol = written.empty() ? "PLAINTEXT" : broker::listener_name(written);
    const bool has_tls = protocol == "SSL" || protocol == "SASL_SSL";
    const bool has_sasl = protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL";
    if (!has_tls && !has_sasl && protocol != "PLAINTEXT") {
        return bad_client_file(
            name, fmt::format("security.protocol={}: must be PLAINTEXT, SSL, SASL_PLAINTEXT "
                              "or SASL_SSL",
                              written));
    }
    client::ConnectionOptions options;
    if (std::string id = trimmed_property(values, "client.id"); !id.empty()) {
        options.client_id = std::move(id);
    }
    if (has_tls) {
        TRY(options.tls, read_tls(name, values));
    }
    if (has_sasl) {
        TRY(options.sasl, read_identity(name, values));
    }
    return options;
}

}  // namespace ottla::app
