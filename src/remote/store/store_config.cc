// SPDX-License-Identifier: Apache-2.0
#include "remote/store/store_config.h"

#include <cctype>

#include <fmt/format.h>

#include <algorithm>

#include "base/java_text.h"
#include "base/settings/object_store.h"
#include "base/settings/remote_storage.h"

namespace ottla::remote {

namespace {

constexpr std::string_view kAivenPlugin = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
constexpr std::string_view kAivenS3 = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
constexpr std::string_view kAivenFolder =
    "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";

std::string text_or_empty(const Settings& settings, TextKey key) {
    return settings.find(key).value_or("");
}

std::unexpected<Error> bad_setting(TextKey key, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("{}: {}", key.name, why));
}

bool is_word_with(std::string_view text, std::string_view punctuation) {
    return !text.empty() && std::ranges::all_of(text, [punctuation](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || punctuation.contains(c);
    });
}

std::string without_final_slashes(std::string_view text) {
    return std::string(text.substr(0, text.find_last_not_of('/') + 1));
}

Result<StoreConfig> parse_location(std::string_view text) {
    StoreConfig config;
    if (text.find_first_of("\"'~") == 0)
        return bad_setting(setting::kOttlaRemoteStorage,
                           "quotes and ~ are not interpreted; write the plain location");
    if (ascii_lower(text).starts_with("s3://")) {
        const std::string rest = without_final_slashes(text.substr(5)) + '/';
        config.s3.emplace().bucket = rest.substr(0, rest.find('/'));
        config.prefix = rest.substr(rest.find('/') + 1);
        if (is_word_with(config.s3->bucket, ".-_") && rest.find_first_of("?#") == std::string::npos)
            return config;
        return bad_setting(
            setting::kOttlaRemoteStorage,
            "must be s3://BUCKET/PREFIX; the endpoint and the credentials have their own settings "
            "(docs/REMOTE_STORES.md)");
    }
    if (text.starts_with("file:///")) text.remove_prefix(7);
    config.folder = without_final_slashes(text);
    if (config.folder.empty() || text.contains(":/"))
        return bad_setting(setting::kOttlaRemoteStorage,
                           "must be s3://BUCKET/PREFIX or the path of a folder");
    return config;
}

Result<StoreConfig> read_aiven_location(const Settings& settings) {
    const std::string backend = text_or_empty(settings, setting::kRsmBackendClass);
    StoreConfig config;
    config.prefix = settings.text(setting::kRsmKeyPrefix);
    if (backend == kAivenS3) {
        config.s3.emplace().bucket = text_or_empty(settings, setting::kRsmBucket);
        if (!is_word_with(config.s3->bucket, ".-_"))
            return bad_setting(setting::kRsmBucket, "must be the name of a bucket");
    } else if (backend == kAivenFolder) {
        config.folder = without_final_slashes(text_or_empty(settings, setting::kRsmRoot));
        if (config.folder.empty())
            return bad_setting(setting::kRsmRoot, "must be the path of a folder");
    } else if (backend.empty()) {
        return bad_setting(setting::kRemoteLogStorageSystemEnable,
                           "tiered storage needs a store; set ottla.remote.storage to "
                           "s3://BUCKET/PREFIX or a folder");
    } else {
        return bad_setting(
            setting::kRsmBackendClass,
            fmt::format("{} is not supported, only {} and {}", backend, kAivenS3, kAivenFolder));
    }
    return config;
}

Status read_credential_settings(const Settings& given, S3Config& s3) {
    using enum CredentialSource;
    constexpr std::pair<std::string_view, std::optional<CredentialSource>> kProviders[] = {
        {"Default", std::nullopt},
        {"EnvironmentVariable", environment},
        {"WebIdentityTokenFile", web_identity},
        {"Profile", profile},
        {"Container", container},
        {"InstanceProfile", instance}};
    s3.credentials = {text_or_empty(given, setting::kRsmAccessKeyId),
                      text_or_empty(given, setting::kRsmSecretAccessKey),
                      text_or_empty(given, setting::kRsmSessionToken)};
    if (s3.credentials.access_key.empty() != s3.credentials.secret_key.empty())
        return bad_setting(
            setting::kRsmAccessKeyId,
            fmt::format("must be set together with {}", setting::kRsmSecretAccessKey.name));
    s3.credentials_file = text_or_empty(given, setting::kRsmCredentialsFile);
    const std::string provider = text_or_empty(given, setting::kRsmCredentialsProvider);
    if (provider.empty()) return {};
    for (const auto& [name, source] : kProviders) {
        if (provider !=
            fmt::format("software.amazon.awssdk.auth.credentials.{}CredentialsProvider", name))
            continue;
        s3.only_source = source;
        return {};
    }
    return bad_setting(setting::kRsmCredentialsProvider,
                       provider + " is not supported (docs/REMOTE_STORES.md)");
}

Status read_s3_settings(const Settings& settings, S3Config& s3) {
    s3.region = text_or_empty(settings, setting::kRsmRegion);
    if (s3.region.empty())
        s3.region = first_variable(s3.environment, {"AWS_REGION", "AWS_DEFAULT_REGION"});
    if (!s3.region.empty() && !is_region_name(s3.region))
        return bad_setting(setting::kRsmRegion,
                           "it, or AWS_REGION, must be a name such as eu-west-1");
    std::string url = text_or_empty(settings, setting::kRsmEndpoint);
    if (url.empty())
        url = first_variable(s3.environment, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
    s3.endpoint = without_final_slashes(url);
    const bool has_scheme =
        s3.endpoint.starts_with("http://") || s3.endpoint.starts_with("https://");
    if (!url.empty() && !(has_scheme && is_word_with(url, ":/.-_[]")))
        return bad_setting(
            setting::kRsmEndpoint,
            "it, or AWS_ENDPOINT_URL, must look like https://HOST:PORT, without credentials");
    // AWS's certificate does not cover a bucket name with dots.
    const bool fits_host_name = is_word_with(s3.bucket, "-") && s3.bucket == ascii_lower(s3.bucket);
    s3.is_path_style = settings.is_set(setting::kRsmPathStyle)
                           ? settings.flag(setting::kRsmPathStyle)
                           : !url.empty() || !fits_host_name;
    s3.verifies_certificate = settings.flag(setting::kRsmCertificateCheck);
    s3.storage_class = settings.text(setting::kRsmStorageClass);
    if (!is_word_with(s3.storage_class, "_") || s3.storage_class == "GLACIER" ||
        s3.storage_class == "DEEP_ARCHIVE")
        return bad_setting(setting::kRsmStorageClass,
                           "must be a class whose objects can be read at once");
    return read_credential_settings(settings, s3);
}

}  // namespace

std::string first_variable(const Environment& environment,
                           std::initializer_list<const char*> names) {
    for (const char* const name : names) {
        const auto found = environment.find(name);
        if (found != environment.end() && !java_trim(found->second).empty())
            return std::string(java_trim(found->second));
    }
    return "";
}

std::string StoreConfig::location() const {
    return fmt::format("{}/{}", s3 ? "s3://" + s3->bucket : folder, prefix);
}

bool is_region_name(std::string_view text) { return text.size() <= 64 && is_word_with(text, "-_"); }

std::string aws_endpoint(std::string_view service, std::string_view region) {
    return fmt::format("https://{}.{}.amazonaws.com{}", service, region,
                       region.starts_with("cn-") ? ".cn" : "");
}

Status check_tiering_plugins(const Settings& settings) {
    if (!settings.flag(setting::kRemoteLogStorageSystemEnable)) return {};
    const std::string plugin = text_or_empty(settings, setting::kRemoteLogStorageManagerClassName);
    if (!plugin.empty() && plugin != kAivenPlugin)
        return bad_setting(
            setting::kRemoteLogStorageManagerClassName,
            fmt::format("{} is not supported; Ottla reads and writes the objects of {}", plugin,
                        kAivenPlugin));
    constexpr TextKey kKey = setting::kRemoteLogMetadataManagerClassName;
    if (settings.text(kKey) != Settings().text(kKey))
        return bad_setting(kKey, settings.text(kKey) + " is not supported, only Kafka's default");
    return {};
}

Result<std::optional<StoreConfig>> read_store_config(const Settings& settings,
                                                     const Environment& environment) {
    const std::string location = text_or_empty(settings, setting::kOttlaRemoteStorage);
    if (!settings.flag(setting::kRemoteLogStorageSystemEnable)) {
        if (location.empty()) return std::nullopt;
        return bad_setting(setting::kOttlaRemoteStorage,
                           "contradicts remote.log.storage.system.enable=false");
    }
    TRY_STATUS(check_tiering_plugins(settings));
    if (settings.flag(setting::kRsmEncryptionEnabled))
        return bad_setting(setting::kRsmEncryptionEnabled,
                           "segments that the plugin encrypts are not supported");
    if (ascii_lower(settings.text(setting::kRsmSegmentFormat)) != "kafka")
        return bad_setting(setting::kRsmSegmentFormat, "only the format kafka is supported");
    for (const TextKey key : {setting::kRsmBackendClass, setting::kRsmBucket, setting::kRsmRoot,
                              setting::kRsmKeyPrefix}) {
        if (!location.empty() && !text_or_empty(settings, key).empty())
            return bad_setting(key,
                               "ottla.remote.storage also names the store; remove one of them");
    }
    TRY(StoreConfig config,
        location.empty() ? read_aiven_location(settings) : parse_location(location));
    if (config.s3) {
        config.s3->environment = environment;
        TRY_STATUS(read_s3_settings(settings, *config.s3));
    }
    return config;
}

}  // namespace ottla::remote
