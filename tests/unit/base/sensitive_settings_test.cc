// SPDX-License-Identifier: Apache-2.0
#include "base/sensitive_settings.h"

#include <gtest/gtest.h>

namespace ottla {
namespace {

TEST(SensitiveSettings, ALoginInAUrlIsHidden) {
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"s3://KEY:SECRET@bucket/prefix", "s3://(hidden)@bucket/prefix"},
        {"s3://KEY:a/b@c/d@bucket", "s3://(hidden)@bucket"},
        {"https://TOKEN@host", "https://(hidden)@host"},
        {"http://a:b@one,http://c:d@two", "http://(hidden)@one,http://(hidden)@two"},
        {"s3://bucket?Secret_Key=a@b", "s3://bucket?(hidden)"},
        {"https://host:443/token?password=a@b", "https://(hidden)"},
        {"GET https://a:b@host/keys?sig=c failed",
         "GET https://(hidden)@host/keys?(hidden) failed"}};
    for (const auto& [given, shown] : cases) EXPECT_EQ(without_url_logins(given), shown);
}

TEST(SensitiveSettings, OtherTextStaysAsItIs) {
    for (const std::string_view text :
         {"s3://bucket/team@example", "https://host/keys?p=signin", "https://host/keys?appid=7",
          "A://host:1,B://:2", "1@host:9093,2@host:9094", "http://host:1 refused a@b", "://", ""})
        EXPECT_EQ(without_url_logins(text), text);
}

TEST(SensitiveSettings, AListedSettingIsHiddenForEveryListenerAndInErrors) {
    const SensitiveSettings sensitive(std::vector<std::string>{"max.connections"});
    EXPECT_EQ(sensitive.shown("listener.name.a.max.connections", "7"), kHiddenValue);
    EXPECT_EQ(sensitive.shown("ssl.key.pasword", "7"), kHiddenValue) << "it may be a mistyped one";
    EXPECT_EQ(sensitive.shown("num.partitions", "7"), "7");
    EXPECT_EQ(sensitive.scrubbed("max.connections=a b: must be a number"),
              "max.connections=(hidden): must be a number");
}

}  // namespace
}  // namespace ottla
