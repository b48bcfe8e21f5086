// SPDX-License-Identifier: Apache-2.0
#include "metadata/name_case.h"

#include <gtest/gtest.h>

#include <set>

namespace ottla::metadata {
namespace {

TEST(NameCase, VariantsAreTheOtherTopicsWithTheSameLetters) {
    const std::string longest(249, 'a');
    MetadataImage image;
    for (const std::string& name : std::vector<std::string>{
             "orders.v1", "Orders.V1", "ORDERS.v1", "orders_v1", "Orders.v10", "Orders", longest})
        image.topics = image.topics.with(name, std::make_shared<const Topic>(Topic{.name = name}));
    using Names = std::set<std::string>;
    const auto variants = [&image](const std::string& name) {
        Names names;
        for (const TopicPtr& topic : case_variants(image, name)) names.insert(topic->name);
        return names;
    };
    EXPECT_EQ(variants("orders.v1"), (Names{"Orders.V1", "ORDERS.v1"}));
    EXPECT_EQ(variants("oRDERS"), Names{"Orders"});
    EXPECT_EQ(variants("Orders"), Names{});
    EXPECT_EQ(variants("order"), Names{});
    EXPECT_EQ(variants(std::string(249, 'A')), Names{longest});
}

}  // namespace
}  // namespace ottla::metadata
