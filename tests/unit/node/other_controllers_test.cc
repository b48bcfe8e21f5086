// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/other_controllers.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/unit/broker/configured.h"

namespace ottla::node {
namespace {

using test::configured;

TEST(OtherControllers, ThisNodeUnderAnyOfItsNamesIsNone) {
    using Names = std::vector<std::string>;
    const auto other = [](std::string servers) {
        const Settings settings =
            configured({{"listeners", "PLAINTEXT://10.0.0.7:9092,CONTROLLER://:9193"},
                        {"advertised.listeners", "PLAINTEXT://kafka.example:9092"},
                        {"controller.listener.names", "CONTROLLER"},
                        {"controller.quorum.bootstrap.servers", std::move(servers)}});
        const auto others = other_controllers(settings, "Box-1");
        std::vector<std::string> names;
        if (!others) return std::vector<std::string>{"no address"};
        for (const auto& one : *others) names.push_back(fmt::format("{}:{}", one.host, one.port));
        return names;
    };
    EXPECT_EQ(other(""), Names{});
    EXPECT_EQ(
        other(
            "localhost:9193,127.0.0.1:9193,[::1]:9193,box-1:9193,10.0.0.7:9193,kafka.example:9193"),
        Names{});
    // A pod knows its short name, and configurations the long one.
    EXPECT_EQ(other("box-1.kafka.default.svc.cluster.local:9193"), Names{});
    EXPECT_EQ(other("box-10.kafka:9193"), Names{"box-10.kafka:9193"});
    EXPECT_EQ(other("localhost:9193,box-2:9193,box-3:9193"), (Names{"box-2:9193", "box-3:9193"}));
    EXPECT_EQ(other("localhost:9195"), Names{"localhost:9195"});
    EXPECT_EQ(other("localhost:x"), Names{"no address"});
}

}  // namespace
}  // namespace ottla::node
