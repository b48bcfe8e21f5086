// SPDX-License-Identifier: Apache-2.0
// A shard that serves the partition t-0 from a simulated disk, with metadata of the test's own.
#pragma once

#include "config/storage_settings.h"
#include "node/partitions/partition_manager.h"
#include "server/server.h"
#include "storage/directory/log_directory.h"
#include "tests/sim/machine.h"
#include "tests/unit/server/handler_fixture.h"
#include "tests/unit/server/without_node.h"

namespace ottla::server {

class ServedShardTest : public testing::Test {
protected:
    void SetUp() override {
        bench_.disk().prepare_directory("/data");
        facts_.id = BrokerId{1};
        shard_ = std::make_unique<broker::Shard>(ports(), facts_, log_,
                                                 broker::storage_settings(facts_.settings, facts_));
        frontend_ = &node::add_features_without_node(*shard_).frontend;
        all_[0] = shard_.get();
        shard_->join(all_, controller_, controller_);
        server_ = std::make_unique<Server>(*frontend_);
        partitions_ = std::make_unique<node::PartitionManager>(facts_, *shard_, log_);
        const Status opened = bench_.run(open_store());
        ASSERT_TRUE(opened) << opened.error().detail;
        add_topic();
        const Status loaded =
            bench_.run(partitions_->load(std::make_shared<metadata::MetadataImage>(image_)));
        ASSERT_TRUE(loaded) << loaded.error().detail;
    }
    void TearDown() override {
        bench_.process.kill();
        server_.reset();
        shard_.reset();
    }
    Ports ports() { return bench_.process.ports(0); }

    Task<Status> open_store() {
        CO_TRY(directory_, co_await storage::LogDirectory::open(ports(), "/data/logs", {}));
        storage::MetaProperties meta;
        meta.cluster_id = "cluster";
        meta.node_id = facts_.id;
        meta.directory_id.bytes[15] = 9;
        CO_TRY_STATUS(co_await directory_->format(meta));
        CO_TRY_STATUS(co_await directory_->recover());
        CO_TRY_STATUS(co_await directory_->begin_serving());
        std::vector<storage::ServedDirectory> served = {directory_->served()};
        partitions_->found({}, {}, served);
        co_return co_await shard_->store().open(std::move(served));
    }
    void add_topic() {
        metadata::Partition partition;
        partition.replicas = partition.isr = {facts_.id};
        partition.leader = facts_.id;
        metadata::Topic topic;
        topic.name = "t";
        topic.id = Uuid{{1}};
        topic.partitions = topic.partitions.with(
            PartitionIndex{0}, std::make_shared<const metadata::Partition>(partition));
        const auto shared = std::make_shared<const metadata::Topic>(topic);
        image_.topics = image_.topics.with(topic.name, shared);
        image_.topics_by_id = image_.topics_by_id.with(topic.id, shared);
    }
    [[nodiscard]] const ApiHandler& api(protocol::ApiKey key) const {
        return *frontend_->apis(/*is_controller_listener=*/false).find(static_cast<int16_t>(key));
    }
    /// The feature that serves an API.
    template <class F>
    F& feature_of(protocol::ApiKey key) const {
        return dynamic_cast<F&>(*api(key).feature);
    }
    Context context_of(protocol::ApiKey key) { return {*frontend_, session_, header_, api(key)}; }
    /// The image as it is now, on every shard.
    void publish(metadata::MetadataChanges changes = {}) {
        const Status applied = bench_.run(partitions_->apply(
            std::make_shared<metadata::MetadataImage>(image_), std::move(changes)));
        ASSERT_TRUE(applied) << applied.error().detail;
    }

    sim::Bench bench_{1};
    broker::NodeFacts facts_;
    test::QuietLogger log_;
    test::ScriptedController controller_;
    std::unique_ptr<broker::Shard> shard_;
    Frontend* frontend_ = nullptr;
    broker::Shard* all_[1] = {};
    std::unique_ptr<Server> server_;
    std::unique_ptr<node::PartitionManager> partitions_;
    std::unique_ptr<storage::LogDirectory> directory_;
    metadata::MetadataImage image_;
    Session session_{bench_.process.runtime(0), "PLAINTEXT", {"here", 9092}, {"there", 4711}};
    protocol::RequestHeader header_;
};

}  // namespace ottla::server
