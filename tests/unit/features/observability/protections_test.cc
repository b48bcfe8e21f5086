// SPDX-License-Identifier: Apache-2.0
#include "features/observability/protections.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "metadata/extensions.h"
#include "protocol/metadata_records.h"

namespace ottla::admin {
namespace {

class InactiveProtections : public testing::Test {
protected:
    /// Without a level it is Kafka's.
    void add_broker(int32_t id, std::optional<int16_t> level) {
        metadata::Broker broker;
        broker.id = BrokerId{id};
        if (level) broker.features[std::string(metadata::kOttlaVersion)] = {0, *level};
        image_.brokers =
            image_.brokers.with(broker.id, std::make_shared<const metadata::Broker>(broker));
    }
    void set(const char* name, const char* value) {
        ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
    }
    void add_acl() {
        image_.acls =
            image_.acls.with(Uuid(), std::make_shared<const protocol::AccessControlEntryRecord>());
    }
    [[nodiscard]] std::vector<std::string> warnings(bool has_store = false) const {
        std::vector<std::string> texts;
        for (const auto& one : inactive_protections(image_, settings_, BrokerId{1}, has_store)) {
            EXPECT_EQ(health::severity_of(one), health::Verdict::good);
            texts.push_back(one.text);
        }
        return texts;
    }

private:
    metadata::MetadataImage image_;
    Settings settings_;
};

using Texts = std::vector<std::string>;

TEST_F(InactiveProtections, AKafkaBrokerHoldsBackOnlyWhatIsConfigured) {
    add_broker(1, INT16_MAX);
    set("ottla.balancer.mode", "repair");
    EXPECT_EQ(warnings(true), Texts());
    add_broker(2, std::nullopt);
    const std::string why = ", because broker 2 is registered as Kafka or an older Ottla";
    EXPECT_EQ(warnings(true), (Texts{"the trash is off, and a deleted topic is gone at once" + why,
                                     "the backup lacks the new records of some partitions" + why,
                                     "a slow disk keeps its leaderships" + why,
                                     "the balancer may not replace lost replicas" + why}));
    set("ottla.trash.retention.ms", "0");
    set("ottla.slow.disk.handover.enable", "false");
    set("ottla.balancer.mode", "off");
    EXPECT_EQ(warnings(), Texts());
}

TEST_F(InactiveProtections, AnOlderOttlaHoldsBackOnlyWhatItLacks) {
    add_broker(2, metadata::kTrashLevel);
    set("ottla.balancer.mode", "repair");
    ASSERT_EQ(warnings().size(), 1U);
    EXPECT_TRUE(warnings().front().starts_with("a slow disk"));
}

TEST_F(InactiveProtections, ABackupNeedsAStoreAndAclsNeedAnAuthorizer) {
    set("ottla.backup.continuous", "all");
    add_acl();
    EXPECT_EQ(warnings(), (Texts{"there is no backup although ottla.backup.continuous is set, "
                                 "because the cluster has no remote store",
                                 "node 1 does not enforce the cluster's ACLs, because it has no "
                                 "authorizer.class.name"}));
    set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    EXPECT_EQ(warnings(true), Texts());
}

}  // namespace
}  // namespace ottla::admin
