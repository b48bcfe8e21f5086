// SPDX-License-Identifier: Apache-2.0
#include "controller/feature_updates.h"

#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

using protocol::UpdateFeaturesRequest;

class FeatureUpdatesTest : public ControllerTest {
protected:
    static constexpr int8_t kUpgrade = 1;
    static constexpr int8_t kSafeDowngrade = 2;
    static constexpr int8_t kUnsafeDowngrade = 3;

    void SetUp() override {
        ControllerTest::SetUp();
        finalize("metadata.version", 25);  // As earlier builds founded a cluster.
        join(1);
    }
    static UpdateFeaturesRequest request_for(
        const std::vector<std::tuple<std::string, int16_t, int8_t>>& updates) {
        UpdateFeaturesRequest request;
        for (const auto& [name, level, type] : updates) {
            auto& update = request.feature_updates.emplace_back();
            update.feature = name;
            update.max_version_level = level;
            update.upgrade_type = type;
        }
        return request;
    }
    Decision<protocol::UpdateFeaturesResponse> decide_update(
        const UpdateFeaturesRequest& request) const {
        return update_features(controller.image(), controller.settings(), request);
    }
    ErrorCode update(const std::string& name, int16_t level, int8_t type = kUpgrade) {
        const auto decision = decide_update(request_for({{name, level, type}}));
        apply(decision.records);
        said = decision.response.error_message.value_or("");
        return ErrorCode{decision.response.error_code};
    }
    void finalize(const std::string& name, int16_t level) {
        protocol::FeatureLevelRecord record;
        record.name = name;
        record.feature_level = level;
        apply({record});
    }
    std::string said;
};

TEST_F(FeatureUpdatesTest, MetadataVersionGoesUpAndBackAsFarAsNothingIsLost) {
    const std::string name = "metadata.version";
    EXPECT_EQ(update(name, 29), ErrorCode::none);
    EXPECT_EQ(controller.image().metadata_version(), 29);
    EXPECT_EQ(update(name, 25), ErrorCode::invalid_update_version) << "not by an upgrade";
    EXPECT_EQ(update(name, 25, kSafeDowngrade), ErrorCode::none);
    EXPECT_EQ(update(name, 22, kSafeDowngrade), ErrorCode::invalid_update_version)
        << "23 brought records";
    EXPECT_EQ(update(name, 22, kUnsafeDowngrade), ErrorCode::invalid_update_version);
    EXPECT_EQ(update(name, 26, kSafeDowngrade), ErrorCode::invalid_update_version) << "that is up";
    EXPECT_EQ(update(name, 34), ErrorCode::invalid_update_version);
    EXPECT_EQ(update(name, 0, kSafeDowngrade), ErrorCode::invalid_update_version);
    EXPECT_EQ(controller.image().metadata_version(), 25);
}

TEST_F(FeatureUpdatesTest, ALevelThatIsNotServedIsRefusedByName) {
    for (const metadata::Feature& feature : metadata::features()) {
        if (feature.name == metadata::kKraftVersion || feature.name == metadata::kMetadataVersion)
            continue;
        for (int16_t level = 1; level <= feature.reads.max; ++level) {
            const std::string name(feature.name);
            if (level < feature.new_clusters) continue;  // That would be down.
            const bool served = level <= feature.serves;
            EXPECT_EQ(update(name, level),
                      served ? ErrorCode::none : ErrorCode::invalid_update_version)
                << name;
            EXPECT_EQ(said.contains(name), !served) << said;
        }
        EXPECT_EQ(controller.image().feature(feature.name), feature.serves);
    }
    EXPECT_EQ(update("flying.version", 1), ErrorCode::invalid_update_version);
    EXPECT_TRUE(said.contains("flying.version")) << said;
    EXPECT_EQ(update("flying.version", 0), ErrorCode::invalid_update_version);
}

TEST_F(FeatureUpdatesTest, WhatKafkaFinalizedCanBeTakenBack) {
    finalize("share.version", 1);
    EXPECT_EQ(update("share.version", 1), ErrorCode::none) << "it is so";
    EXPECT_EQ(update("share.version", 0, kSafeDowngrade), ErrorCode::none);
    EXPECT_EQ(controller.image().feature("share.version"), 0);
}

TEST_F(FeatureUpdatesTest, AllOrNothing) {
    auto request =
        request_for({{"metadata.version", 26, kUpgrade}, {"share.version", 3, kUpgrade}});
    auto decision = decide_update(request);
    EXPECT_TRUE(decision.records.empty());
    EXPECT_TRUE(decision.response.results.empty());
    request.feature_updates.pop_back();
    decision = decide_update(request);
    EXPECT_EQ(decision.records.size(), 1U);
    EXPECT_EQ(decision.response.results.at(0).feature, "metadata.version");
    request.validate_only = true;
    EXPECT_TRUE(decide_update(request).records.empty());
    EXPECT_EQ(decide_update(request).response.error_code, 0);
}

TEST_F(FeatureUpdatesTest, EveryNodeHasToUnderstandIt) {
    BrokerRegistrationRequest old = registration(2, 1);
    for (auto& feature : old.features) {
        if (feature.name == "metadata.version") feature.max_supported_version = 27;
    }
    apply(controller.register_broker(old, OldIncarnation::is_gone, end).records);
    EXPECT_EQ(update("metadata.version", 27), ErrorCode::none);
    EXPECT_EQ(update("metadata.version", 28), ErrorCode::invalid_update_version);
    EXPECT_TRUE(said.contains("Broker 2")) << said;
}

TEST_F(FeatureUpdatesTest, EligibleReplicasNeedOneNumberOfReplicasInSync) {
    const auto setting = [](std::string broker, std::string value) {
        return protocol::ConfigRecord{4, std::move(broker), "min.insync.replicas",
                                      std::move(value)};
    };
    apply({setting("1", "3")});
    const std::string name(metadata::kEligibleReplicasVersion);
    EXPECT_EQ(update(name, 1), ErrorCode::none);
    using metadata::ResourceType;
    EXPECT_EQ(*controller.image().config_value(ResourceType::broker, "", "min.insync.replicas"),
              "3")
        << "what acts on the controller";
    EXPECT_EQ(controller.image().config_value(ResourceType::broker, "1", "min.insync.replicas"),
              nullptr);
    EXPECT_TRUE(controller.image().keeps_eligible_replicas());
    finalize("metadata.version", 22);
    EXPECT_EQ(update(name, 0, kSafeDowngrade), ErrorCode::none);
    EXPECT_EQ(update(name, 1), ErrorCode::invalid_update_version)
        << "it needs records of metadata.version 23";
}

TEST_F(FeatureUpdatesTest, TheFirstVersionAllowsDowngradesInAFieldOfItsOwn) {
    EXPECT_EQ(update("metadata.version", 26), ErrorCode::none);
    auto request = request_for({{"metadata.version", 25, kUpgrade}});
    request.feature_updates[0].allow_downgrade = true;
    EXPECT_EQ(decide_update(request).response.error_code, 0);
}

}  // namespace
}  // namespace ottla::controller
