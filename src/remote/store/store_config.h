// SPDX-License-Identifier: Apache-2.0
// Which remote store the settings and the environment choose. Errors are invalid_config, and never quote a secret.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "ottla/result.h"
#include "ottla/settings.h"

namespace ottla::remote {

using Environment = std::map<std::string, std::string>;

/// The first of the variables that is not blank, trimmed; empty without one.
std::string first_variable(const Environment& environment,
                           std::initializer_list<const char*> names);

struct AwsCredentials {
    std::string access_key;
    std::string secret_key;
    std::string session_token;
};

/// In the order in which they are tried.
enum class CredentialSource : uint8_t {
    settings,
    properties_file,
    environment,
    web_identity,
    profile,
    container,
    instance
};

struct S3Config {
    std::string bucket;
    std::string region;    ///< empty: the server will name it
    std::string endpoint;  ///< without a final '/'; empty: AWS
    bool is_path_style = false;
    bool verifies_certificate = true;
    std::string storage_class;
    AwsCredentials credentials;
    std::string credentials_file;
    std::optional<CredentialSource> only_source;
    Environment environment;
};

struct StoreConfig {
    std::optional<S3Config> s3;
    std::string folder;  ///< without `s3`
    std::string prefix;

    /// "s3://bucket/prefix/" or "/folder/prefix/".
    [[nodiscard]] std::string location() const;
};

/// Nothing if tiered storage is off.
Result<std::optional<StoreConfig>> read_store_config(const Settings& settings,
                                                     const Environment& environment);
/// The part of its checks that needs only Kafka's own settings.
Status check_tiering_plugins(const Settings& settings);

bool is_region_name(std::string_view text);
/// "https://s3.eu-west-1.amazonaws.com"
std::string aws_endpoint(std::string_view service, std::string_view region);

}  // namespace ottla::remote
