// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/machine_name.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

const auto kHere = [](const std::string&) { return true; };
const auto kElsewhere = [](const std::string&) { return false; };
constexpr std::string_view kContainer = "3f2a9c01be77";

TEST(MachineName, OfAnUnnamedContainerIsWhatItsConfigurationCallsTheOnlyController) {
    EXPECT_EQ(choose_machine_name(kContainer, {"broker:9093"}, kHere), "broker");
    EXPECT_EQ(choose_machine_name(kContainer, {"CONTROLLER://broker:9093"}, kHere), "broker");
    EXPECT_EQ(choose_machine_name(kContainer, {"other:9093"}, kElsewhere), kContainer);
}

TEST(MachineName, IsTheHostNameWhereANameMayStandForManyNodes) {
    EXPECT_EQ(choose_machine_name("kafka-0", {"kafka:9093"}, kHere), "kafka-0");
    EXPECT_EQ(choose_machine_name(kContainer, {"a:9093", "b:9093"}, kHere), kContainer);
    EXPECT_EQ(choose_machine_name(kContainer, {}, kHere), kContainer);
}

}  // namespace
}  // namespace ottla::app
