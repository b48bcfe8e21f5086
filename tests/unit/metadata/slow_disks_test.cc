// SPDX-License-Identifier: Apache-2.0
#include "metadata/slow_disks.h"

#include <gtest/gtest.h>

#include "base/uuid.h"
#include "metadata/directory_ids.h"
#include "metadata/extensions.h"

namespace ottla::metadata {
namespace {

TEST(SlowDisks, AMarkCountsForOneBrokerEpochAndOnlyIfEveryNodeKnowsMarks) {
    const BrokerId id{1};
    const Uuid directory = make_uuid(7, 8);
    const auto marks = [&](const std::string& value, int16_t level_of_controller) {
        MetadataImage image;
        Broker broker{.id = id, .epoch = BrokerEpoch{5}, .log_dirs = {directory}};
        broker.features[std::string(kOttlaVersion)] = {0, kSlowDisksLevel};
        image.brokers = image.brokers.with(id, std::make_shared<const Broker>(broker));
        ControllerNode controller{.id = BrokerId{2}};
        if (level_of_controller > 0)
            controller.features[std::string(kOttlaVersion)] = {0, level_of_controller};
        image.controllers = image.controllers.with(
            controller.id, std::make_shared<const ControllerNode>(controller));
        image.configs = image.configs.with(
            {ResourceType::topic, std::string(kSlowDisksResource)},
            std::make_shared<const ConfigValues>(ConfigValues{{to_string(directory), value}}));
        return SlowDisks(image);
    };
    const SlowDisks slow = marks("1,5", kSlowDisksLevel);
    EXPECT_TRUE(slow.has(id, directory));
    EXPECT_TRUE(slow.has(id, kUnassignedDirectory));
    EXPECT_FALSE(slow.has(id, kLostDirectory));
    EXPECT_FALSE(slow.has(BrokerId{2}, directory));
    for (const char* const other : {"1,4", "2,5", "1", "", "x,y"})
        EXPECT_TRUE(marks(other, kSlowDisksLevel).empty()) << other;
    EXPECT_TRUE(marks("1,5", kSlowDisksLevel - 1).empty()) << "a controller of 0.4.0";
    EXPECT_TRUE(marks("1,5", 0).empty()) << "a controller of Kafka";
}

}  // namespace
}  // namespace ottla::metadata
