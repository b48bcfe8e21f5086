// SPDX-License-Identifier: Apache-2.0
#include "remote/store/store_config.h"

#include <gtest/gtest.h>

#include "base/properties.h"

namespace ottla::remote {
namespace {

Result<std::optional<StoreConfig>> store_of(const std::string& properties) {
    Settings settings;
    const KeyValues values = parse_properties(properties).value();
    for (const auto& [key, value] : values)
        settings.set(key, value, Settings::Source::file).value();
    return read_store_config(settings, {});
}

constexpr const char* kAivenSettings =
    "remote.log.storage.system.enable=true\n"
    "rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.";

TEST(StoreConfig, OneSettingOrAivensChooseTheStore) {
    EXPECT_FALSE(store_of("ottla.remote.storage=").value());
    const std::string aiven = kAivenSettings;
    for (const auto& [text, location] : KeyValues{
             {"ottla.remote.storage=s3://b", "s3://b/"},
             {"ottla.remote.storage=S3://b/x/y/ ", "s3://b/x/y/"},
             {"ottla.remote.storage=file:///mnt/t/", "/mnt/t/"},
             {aiven + "s3.S3Storage\nrsm.config.storage.s3.bucket.name=b\nrsm.config.key.prefix=p-",
              "s3://b/p-"},
             {aiven + "filesystem.FileSystemStorage\nrsm.config.storage.root=/r", "/r/"}})
        EXPECT_EQ(store_of(text).value()->location(), location);
}

TEST(StoreConfig, WhatIsNotServedIsRefusedByNameAndWithoutSecrets) {
    const std::string s3 = "ottla.remote.storage=s3://b\n";
    for (const auto& [text, named] : KeyValues{
             {"remote.log.storage.system.enable=true", "needs a store"},
             {"ottla.remote.storage='/mnt/t'", "quotes"},
             {"ottla.remote.storage=~/t", "~ are not"},
             {"ottla.remote.storage=gs://b", "s3://BUCKET"},
             {"ottla.remote.storage=s3://key:SECRET@b", "s3://BUCKET"},
             {std::string(kAivenSettings) + "gcs.GcsStorage", "GcsStorage is not supported"},
             {s3 + "remote.log.storage.system.enable=false", "contradicts"},
             {s3 + "remote.log.storage.manager.class.name=com.Other", "com.Other"},
             {s3 + "rsm.config.encryption.enabled=true", "encryption.enabled"},
             {s3 + "rsm.config.segment.format=iceberg", "segment.format"},
             {s3 + "rsm.config.key.prefix=x", "remove one"},
             {s3 + "rsm.config.storage.s3.endpoint.url=http://a:SECRET@localhost", "endpoint.url"},
             {s3 + "rsm.config.storage.aws.secret.access.key=SECRET", "access.key.id"}}) {
        const auto refused = store_of(text);
        ASSERT_FALSE(refused) << text;
        EXPECT_TRUE(refused.error().detail.contains(named)) << refused.error().detail;
        EXPECT_FALSE(refused.error().detail.contains("SECRET"));
    }
}

}  // namespace
}  // namespace ottla::remote
