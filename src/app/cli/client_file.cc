// SPDX-License-Identifier: Apache-2.0
#include "app/cli/client_file.h"

#include <fmt/format.h>

#include "app/common/configuration.h"
#include "app/common/mounted_secrets.h"
#include "app/common/text_file.h"
#include "config/node_facts.h"
#include "config/tls_settings.h"
#include "security/login_config.h"

namespace ottla::app {

namespace {

std::unexpected<Error> bad(const std::string& file, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("{}: {}", file, why));
}

std::string value_of(const KeyValues& values, std::string_view key) {
    std::string found;
    for (const auto& [name, value] : values) {
        if (name == key) found = value;
    }
    return found;
}

Result<TlsProfilePtr> read_tls(const std::string& file, const KeyValues& values) {
    Settings settings;
    for (const auto& [name, value] : values) {
        if (!name.starts_with("ssl.")) continue;
        const Status set = settings.set(name, value, Settings::Source::file);
        if (!set) return bad(file, set.error().detail);
    }
    broker::KeyFiles files;
    for (const std::string_view name : {"ssl.keystore.location", "ssl.truststore.location"}) {
        const std::string path = value_of(values, name);
        if (path.empty()) continue;
        TRY(files[path], read_text_file(path));
    }
    return broker::connecting_profile(settings, "", files);
}

Result<security::JaasModule> find_login(const KeyValues& values, std::string_view mechanism) {
    const std::string entry = value_of(values, "sasl.jaas.config");
    if (!entry.empty()) return security::parse_jaas_entry(entry);
    if (const std::string name = kafka_opts_property(kJaasFileProperty); !name.empty()) {
        TRY(const std::string text, read_text_file(name));
        TRY(security::JaasFile contexts, security::parse_jaas_file(text));
        for (const security::JaasModule& module : contexts["KafkaClient"]) {
            if (module.is(security::login_module_of(mechanism))) return module;
        }
    }
    return fail(ErrorCode::invalid_config, "SASL needs sasl.jaas.config, which says who you are");
}

Result<security::SaslIdentity> read_identity(const std::string& file, const KeyValues& values) {
    Settings settings;
    for (const auto& [name, value] : values) {
        if (!name.starts_with("sasl.") || find_broker_setting(name) == nullptr) continue;
        const Status set = settings.set(name, value, Settings::Source::file);
        if (!set) return bad(file, set.error().detail);
    }
    std::string mechanism = value_of(values, "sasl.mechanism");
    const bool is_default = mechanism.empty();
    if (is_default) mechanism = security::kGssapi;
    const auto module = find_login(values, mechanism);
    if (!module) return bad(file, module.error().detail);
    if (is_default && !module->is(security::login_module_of(mechanism))) {
        return bad(file, "SASL needs sasl.mechanism, unless it is GSSAPI");
    }
    auto identity = security::read_login(*module, settings, "", mechanism);
    if (!identity) return bad(file, identity.error().detail);
    return identity;
}

}  // namespace

Result<client::ConnectionOptions> read_client_file(const std::string& name) {
    TRY(const std::string text, read_text_file(name));
    TRY(const KeyValues values, parse_properties(text));
    const std::string written = value_of(values, "security.protocol");
    const std::string protocol = written.empty() ? "PLAINTEXT" : broker::listener_name(written);
    const bool has_tls = protocol == "SSL" || protocol == "SASL_SSL";
    const bool has_sasl = protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL";
    if (!has_tls && !has_sasl && protocol != "PLAINTEXT") {
        return bad(name, fmt::format("security.protocol={}: must be PLAINTEXT, SSL, SASL_PLAINTEXT "
                                     "or SASL_SSL",
                                     written));
    }
    client::ConnectionOptions options;
    if (has_tls) {
        TRY(options.tls, read_tls(name, values));
    }
    if (has_sasl) {
        TRY(options.sasl, read_identity(name, values));
    }
    return options;
}

}  // namespace ottla::app
