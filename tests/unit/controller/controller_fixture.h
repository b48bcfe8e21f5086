// SPDX-License-Identifier: Apache-2.0
// A controller of a cluster that has just begun: what it decides is replayed, as its driver does it.
#pragma once

#include <gtest/gtest.h>

#include "base/uuid.h"
#include "controller/controller.h"
#include "metadata/features.h"

namespace ottla::controller {

using protocol::BrokerHeartbeatRequest;
using protocol::BrokerRegistrationRequest;
using protocol::CreateTopicsRequest;
using protocol::DeleteTopicsRequest;
using protocol::MetadataRecord;

using NewTopic = CreateTopicsRequest::CreatableTopic;

inline constexpr const char* kCluster = "cluster";

class ControllerTest : public testing::Test {
protected:
    /// Without eligible leader replicas, which tests that need them finalize.
    void SetUp() override {
        std::vector<MetadataRecord> levels;
        for (const auto& level : metadata::levels_of_new_clusters()) {
            if (level.name != metadata::kEligibleReplicasVersion) levels.emplace_back(level);
        }
        apply(controller.activate(levels));
    }

    void apply(const std::vector<MetadataRecord>& records) {
        end = end + static_cast<int64_t>(records.size());
        const Status done = controller.replay(records, end, LeaderEpoch{1}, WallTime{1});
        ASSERT_TRUE(done) << done.error().detail;
    }
    static BrokerRegistrationRequest registration(int32_t id, uint64_t incarnation) {
        BrokerRegistrationRequest request;
        request.broker_id = id;
        request.cluster_id = kCluster;
        request.incarnation_id = make_uuid(static_cast<uint64_t>(id), incarnation);
        request.listeners = {{"PLAINTEXT", "host", static_cast<uint16_t>(9090 + id), 0}};
        for (const auto& [name, range] : metadata::supported_features()) {
            request.features.push_back({name, range.min, range.max});
        }
        request.log_dirs = {make_uuid(static_cast<uint64_t>(id), 77)};
        return request;
    }
    /// Registers and unfences; the broker's epoch.
    int64_t join(int32_t id, uint64_t incarnation = 1) {
        const auto decision =
            controller.register_broker(registration(id, incarnation), OldIncarnation::is_gone, end);
        EXPECT_EQ(decision.response.error_code, 0);
        apply(decision.records);
        const int64_t epoch = decision.response.broker_epoch;
        apply(beat(id, epoch).records);
        controller.sessions().heard(BrokerId{id}, BrokerEpoch{epoch}, {.applied = end});
        return epoch;
    }
    Decision<protocol::BrokerHeartbeatResponse> beat(int32_t id,
                                                     int64_t epoch,
                                                     bool fence = false,
                                                     bool shut_down = false) const {
        BrokerHeartbeatRequest request;
        request.broker_id = id;
        request.broker_epoch = epoch;
        request.current_metadata_offset = end.value();
        request.want_fence = fence;
        request.want_shut_down = shut_down;
        return controller.heartbeat(request);
    }
    static NewTopic topic(std::string name, int32_t partitions = 1, int16_t replicas = 1) {
        NewTopic one;
        one.name = std::move(name);
        one.num_partitions = partitions;
        one.replication_factor = replicas;
        return one;
    }
    static NewTopic assigned(std::string name,
                             std::vector<std::pair<int32_t, std::vector<int32_t>>> assignments) {
        NewTopic one = topic(std::move(name), -1, -1);
        for (auto& [index, brokers] : assignments) one.assignments.push_back({index, brokers});
        return one;
    }
    Decision<protocol::CreateTopicsResponse> decide(std::vector<NewTopic> topics,
                                                    bool validate_only = false) const {
        CreateTopicsRequest request;
        request.topics = std::move(topics);
        request.validate_only = validate_only;
        std::vector<Uuid> ids;
        for (size_t i = 0; i < request.topics.size(); ++i) ids.push_back(make_uuid(++drawn, 1));
        return controller.create_topics(request, ids);
    }
    ErrorCode error_of(const NewTopic& one) const {
        const auto decision = decide({one});
        const auto& result = decision.response.topics.at(0);
        EXPECT_EQ(result.error_code == 0, !decision.records.empty());
        EXPECT_EQ(result.error_code == 0, !result.error_message.has_value());
        return ErrorCode{result.error_code};
    }
    void create(const NewTopic& one) {
        const auto decision = decide({one});
        ASSERT_EQ(decision.response.topics.at(0).error_code, 0)
            << decision.response.topics.at(0).error_message.value_or("");
        apply(decision.records);
    }
    const metadata::Partition& partition(const std::string& name, int32_t index) const {
        return *controller.image().partition(name, PartitionIndex{index});
    }

    Controller controller{kCluster, Settings{}};
    Offset end{0};
    mutable uint64_t drawn = 1000;
};

}  // namespace ottla::controller
