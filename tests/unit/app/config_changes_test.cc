// SPDX-License-Identifier: Apache-2.0
#include "app/cli/config_changes.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

using Pairs = std::vector<std::pair<std::string, std::optional<std::string>>>;

Pairs pairs_of(const Result<std::vector<client::ConfigChange>>& changes) {
    Pairs pairs;
    for (const auto& change : changes.value()) pairs.emplace_back(change.name, change.value);
    return pairs;
}

TEST(ConfigChanges, KafkasListHasCommasBetweenSettingsAndInsideBrackets) {
    EXPECT_EQ(pairs_of(parse_added_configs("a=1,b=[x,y], c = ,d=[]")),
              (Pairs{{"a", "1"}, {"b", "x,y"}, {"c", ""}, {"d", ""}}));
    EXPECT_TRUE(parse_added_configs("")->empty());
    for (const char* bad : {"a", "=1", "a=1,,b=2", "a=1,b"})
        EXPECT_FALSE(parse_added_configs(bad)) << bad;
}

TEST(ConfigChanges, AreTakenFromTheirOptions) {
    Arguments arguments({"--set", "a=1=2", "--unset", "b", "--set=c="});
    EXPECT_EQ(pairs_of(take_config_changes(arguments, "--set", "--unset")),
              (Pairs{{"a", "1=2"}, {"c", ""}, {"b", std::nullopt}}));
    EXPECT_TRUE(arguments.finish());
    Arguments bad({"--set", "a"});
    EXPECT_FALSE(take_config_changes(bad, "--set", "--unset"));
}

}  // namespace
}  // namespace ottla::app
