// SPDX-License-Identifier: Apache-2.0
// Values that stand elsewhere (KIP-297, KIP-421), so that a configuration can be shown to anybody:
//
//   config.providers=file,env,dir
//   config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
//   config.providers.file.param.allowed.paths=/run/secrets
//   ssl.keystore.password=${file:/run/secrets/tls.properties:password}    a key of a properties file
//   ssl.key.password=${env:KEY_PASSWORD}                                  a variable (EnvVarConfigProvider)
//   ssl.keystore.key=${dir:/run/secrets/tls:tls.key}                      a whole file (DirectoryConfigProvider)
//
// Unlike Kafka, what cannot be found is an error: a password would otherwise be the text of the reference.
#pragma once

#include <map>
#include <string>

#include "app/common/configuration.h"
#include "app/common/mounted_secrets.h"

namespace ottla::app {

class ConfigProviders {
public:
    /// By config.providers and what belongs to it among `values`. invalid_config for a class that is none of the three.
    static Result<ConfigProviders> make(const KeyValues& values,
                                        std::map<std::string, std::string> environment,
                                        ReadFile read);
    /// The value with what its references stand for. Errors name the reference, never what it stands for.
    [[nodiscard]] Result<std::string> resolve(std::string_view value) const;
    /// Resolves the value of an entry, and records how to do so again when its files have changed.
    Status resolve_entry(Entry& entry) const;

private:
    enum class Kind : uint8_t { file, directory, environment };
    struct Provider {
        Kind kind;
        std::vector<std::string> allowed_paths;  ///< none: all
        std::string allowed_names;               ///< a pattern of variables
    };
    [[nodiscard]] Result<std::string> look_up(const Provider& provider,
                                              std::string_view reference) const;
    [[nodiscard]] Result<std::string> read_value(const Provider& provider,
                                                 std::string_view path,
                                                 std::string_view key) const;

    std::map<std::string, Provider, std::less<>> providers_;
    std::map<std::string, std::string> environment_;
    std::function<Result<std::string>(const std::string& name)> read_;
};

/// Of the keys that say what a provider is, which are no settings.
bool is_about_one_provider(std::string_view key);

}  // namespace ottla::app
