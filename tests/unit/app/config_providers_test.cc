// SPDX-License-Identifier: Apache-2.0
#include "app/common/config_providers.h"
#include "base/settings/requests.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

Result<std::string> read(const std::string& name) {
    if (name == "/run/tls.properties") return "password=old\npassword=secret\na\\:b=c\n";
    if (name == "/run/tls/key.pem") return "-----BEGIN\n";
    return fail(ErrorCode::not_found, "cannot be read");
}

const KeyValues kValues = {
    {"config.providers", "file, dir,env"},
    {"config.providers.file.class", "org.apache.kafka.common.config.provider.FileConfigProvider"},
    {"config.providers.file.param.allowed.paths", "/run/,/etc/x"},
    {"config.providers.dir.class",
     "org.apache.kafka.common.config.provider.DirectoryConfigProvider"},
    {"config.providers.env.class", "org.apache.kafka.common.config.provider.EnvVarConfigProvider"},
    {"config.providers.env.param.allowlist.pattern", "KEY_.*"}};

std::string resolved(std::string_view value) {
    const auto providers =
        ConfigProviders::make(kValues, {{"KEY_A", "a"}, {"HOME", "/root"}}, &read);
    const auto result = providers->resolve(value);
    return result ? *result : "refused: " + result.error().detail;
}

TEST(ConfigProviders, ReferencesAreReplacedWhereverTheyStand) {
    EXPECT_EQ(resolved("x ${file:/run/tls.properties:password} y ${env:KEY_A}"), "x secret y a");
    EXPECT_EQ(resolved("${dir:/run/tls:key.pem}"), "-----BEGIN\n");
    EXPECT_EQ(resolved("pa${ss ${other:x}"), "pa${ss ${other:x}") << "nobody's reference";
    EXPECT_EQ(resolved("${file:/run/tls.properties:a:b} ${env}"), "c ${env}");
}

TEST(ConfigProviders, WhatIsNotThereOrNotAllowedIsNamed) {
    EXPECT_EQ(resolved("${file:/run/tls.properties:gone}"),
              "refused: ${file:/run/tls.properties:gone}: the key is not in the file");
    EXPECT_EQ(resolved("${file:/run/../etc/passwd:x}"),
              "refused: ${file:/run/../etc/passwd:x}: the path is not in allowed.paths");
    EXPECT_EQ(resolved("${env:HOME}"),
              "refused: ${env:HOME}: allowlist.pattern does not allow this variable");
    EXPECT_TRUE(resolved("${dir:/run/tls:other}").ends_with("cannot be read"));
    const KeyValues foreign = {{"config.providers", "vault"},
                               {"config.providers.vault.class", "com.x.Vault"}};
    EXPECT_FALSE(ConfigProviders::make(foreign, {}, &read));
}

TEST(ConfigProviders, AConfigurationIsReadThroughThem) {
    Sources sources{.file_name = "server.properties", .file_text = "num.partitions=${env:N}\n"};
    sources.environment = {{"N", "7"}};
    sources.overrides = {
        "config.providers=env",
        "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider"};
    const auto configured = configure(sources);
    ASSERT_TRUE(configured) << configured.error().detail;
    EXPECT_EQ(configured->settings.number(setting::kNumPartitions), 7);
    EXPECT_TRUE(configured->warnings.empty());
}

}  // namespace
}  // namespace ottla::app
