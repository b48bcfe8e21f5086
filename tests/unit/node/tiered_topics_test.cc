// SPDX-License-Identifier: Apache-2.0
// Tiered topics on nodes without a remote store. Their controller refuses the setting, so the tests write the metadata themselves.
#include "raft/snapshot.h"
#include "tests/unit/broker/replica_cluster.h"

namespace ottla::test {
namespace {

protocol::ConfigRecord tiering(const std::string& topic, std::optional<std::string> value) {
    return {static_cast<int8_t>(metadata::ResourceType::topic), topic, "remote.storage.enable",
            std::move(value)};
}

class TieredDirectory : public BrokerWorld {
protected:
    void SetUp() override {
        ASSERT_TRUE(start());
        const auto raw = client();
        topic_id_ = create_topic(*raw, "archive", 1);
        raw->close();
        stop();
    }
    void append_metadata(const protocol::MetadataRecord& record) {
        const std::string path = "/data/__cluster_metadata-0/00000000000000000000.log";
        const std::string log = server_machine_.disk().contents(path).value();
        Offset end{0};
        BatchCursor cursor(as_bytes(log));
        while (cursor.next() == BatchStep::batch) end = cursor.batch().offset_end();
        const Buffer batch = raft::encode_batch(end, LeaderEpoch{1}, WallTime{1}, {{record, 0}});
        server_machine_.disk().put(path, log + std::string(batch.text()));
    }
    std::map<std::string, std::string> files() {
        std::map<std::string, std::string> all;
        for (const std::string& path : server_machine_.disk().files()) {
            all[path] = server_machine_.disk().contents(path).value();
        }
        return all;
    }

    Uuid topic_id_;
};

TEST_F(TieredDirectory, IsRefusedByNameBeforeAnythingChanges) {
    append_metadata(tiering("archive", "TRUE"));
    const auto before = files();
    const Status started = start();
    ASSERT_FALSE(started);
    EXPECT_TRUE(started.error().detail.contains(
        "/data/archive-0 belongs to topic archive, which uses tiered storage"))
        << started.error().detail;
    stop();
    EXPECT_EQ(files(), before);
}

TEST_F(TieredDirectory, StartsOnceTieringIsTurnedOff) {
    append_metadata(tiering("archive", "true"));
    append_metadata(tiering("archive", std::nullopt));
    EXPECT_TRUE(start());
}

TEST_F(TieredDirectory, StartsOnceTheTopicIsDeleted) {
    append_metadata(tiering("archive", "true"));
    append_metadata(protocol::RemoveTopicRecord{topic_id_});
    EXPECT_TRUE(start());
}

class TieredReplica : public ReplicaCluster {};

TEST_F(TieredReplica, IsNotTakenByARunningBroker) {
    start_all();
    metadata_.commit({tiering("t", "true")});
    create_topic();
    run_for(1s);
    EXPECT_EQ(broker(2).partition(), nullptr);
    EXPECT_FALSE(process(2).machine().disk().exists("/data/t-0"));
    ASSERT_EQ(broker(2).log.errors.size(), 1U);
    EXPECT_TRUE(broker(2).log.errors.front().starts_with(
        "t-0 is not replicated to this broker: its topic uses tiered storage"));
    EXPECT_EQ(produce(*client(1), "a"), wire_code(ErrorCode::kafka_storage_error));
}

}  // namespace
}  // namespace ottla::test
