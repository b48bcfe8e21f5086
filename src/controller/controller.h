// SPDX-License-Identifier: Apache-2.0
// Controller: what the cluster should become. Decide functions are const and return records and a
// response; `replay` alone mutates, and is the metadata module's one meaning of a record, so that
// leader, standby and every broker agree. The driver replays a decision when it is proposed, so the
// next decision sees it; answers are released when it is committed.
//
// Rules and error codes are those of Kafka's quorum controller; messages are ours. Randomness
// (topic ids) comes in as an argument. Time enters through what is heard of brokers (sessions()), which stands
// beside the image and is written nowhere.
// What administrators ask for stands in files of its own, as functions of the image: partitions.h,
// reassignments.h, configs.h, feature_updates.h, quotas.h; what leaders ask in isr_changes.h; what nobody has to
// ask for in upkeep.h.
// pure
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "controller/broker_sessions.h"
#include "controller/decision.h"
#include "controller/elections.h"
#include "metadata/delta.h"
#include "metadata/effective_settings.h"
#include "metadata/image.h"
#include "ottla/result.h"
#include "ottla/settings.h"
#include "protocol/allocate_producer_ids.h"
#include "protocol/alter_partition.h"
#include "protocol/assign_replicas_to_dirs.h"
#include "protocol/broker_heartbeat.h"
#include "protocol/broker_registration.h"
#include "protocol/controller_registration.h"
#include "protocol/create_topics.h"
#include "protocol/delete_topics.h"
#include "protocol/unregister_broker.h"

namespace ottla::controller {

inline constexpr int32_t kProducerIdBlock = 1000;

/// Is the incarnation that is still registered known to be gone?
enum class OldIncarnation : bool { may_live, is_gone };

class Controller {
public:
    /// `settings`, with what the metadata changes of them: num.partitions,
    /// default.replication.factor, delete.topic.enable and the defaults of topic settings.
    Controller(std::string cluster_id, const Settings& settings, TestFaults faults = {});

    /// A copy with the sessions as they are now, on which another thread can hold elections. It is cheap,
    /// and must not create topics, because it lacks the index of their names.
    [[nodiscard]] Controller copy_for_elections() const;

    /// What it decides on: committed and proposed records.
    [[nodiscard]] const metadata::MetadataImage& image() const { return image_; }
    [[nodiscard]] const std::string& cluster_id() const { return cluster_id_; }
    /// Those that act at that image.
    [[nodiscard]] const Settings& settings() const { return effective_.settings(); }
    /// What elections are judged by.
    [[nodiscard]] ElectionView view() const;
    /// Told of every sign of a broker, and of the time before anything is decided.
    [[nodiscard]] BrokerSessions& sessions() { return sessions_; }
    [[nodiscard]] const BrokerSessions& sessions() const { return sessions_; }
    /// They change together with the image, by the updates of a decision.
    [[nodiscard]] const HandoverTable& handovers() const { return handovers_; }
    void set_handovers(HandoverTable table) {
        handovers_ = std::move(table);
        handovers_.forget_fenced(image_);
    }

    /// Records of the first leader of a cluster: the feature levels of the bootstrap checkpoint, or
    /// those that this version finalizes. Nothing once there is a metadata.version.
    [[nodiscard]] std::vector<protocol::MetadataRecord> activate(
        std::vector<protocol::MetadataRecord> features) const;

    /// `fresh_ids`: one random id per topic of the request.
    [[nodiscard]] Decision<protocol::CreateTopicsResponse> create_topics(
        const protocol::CreateTopicsRequest& request, std::span<const Uuid> fresh_ids) const;
    /// Takes topics by name (below version 6) and by name or id (from there on).
    [[nodiscard]] Decision<protocol::DeleteTopicsResponse> delete_topics(
        const protocol::DeleteTopicsRequest& request) const;

    /// `old`: what the caller knows of an older incarnation; what was heard of it counts too. `next_offset`: where
    /// the first of the records will stand; the broker's epoch follows from it.
    [[nodiscard]] Decision<protocol::BrokerRegistrationResponse> register_broker(
        const protocol::BrokerRegistrationRequest& request,
        OldIncarnation old,
        Offset next_offset) const;
    [[nodiscard]] Decision<protocol::BrokerHeartbeatResponse> heartbeat(
        const protocol::BrokerHeartbeatRequest& request) const;
    /// The broker is known to be alive, and this heartbeat needs no record and concerns no handover.
    [[nodiscard]] bool changes_nothing(const protocol::BrokerHeartbeatRequest& request) const;
    /// Fences one broker that was silent too long; nothing if there is none.
    [[nodiscard]] Changes fence_silent() const;
    /// Somebody's heartbeats are waited for: whoever holds the time has to look every BrokerSessions::kTurn.
    [[nodiscard]] bool watches_brokers() const;
    /// Of a broker that will not come back; a live one is refused.
    [[nodiscard]] Decision<protocol::UnregisterBrokerResponse> unregister_broker(
        const protocol::UnregisterBrokerRequest& request) const;
    [[nodiscard]] Decision<protocol::ControllerRegistrationResponse> register_controller(
        const protocol::ControllerRegistrationRequest& request) const;
    [[nodiscard]] Decision<protocol::AllocateProducerIdsResponse> allocate_producer_ids(
        const protocol::AllocateProducerIdsRequest& request) const;

    /// A directory that the broker does not serve takes the replica out of the ISR, and the leadership with it.
    [[nodiscard]] Decision<protocol::AssignReplicasToDirsResponse> assign_replicas_to_dirs(
        const protocol::AssignReplicasToDirsRequest& request) const;
    [[nodiscard]] Decision<protocol::AlterPartitionResponse> alter_partition(
        const protocol::AlterPartitionRequest& request, int16_t version) const;

    /// The settings without the dynamic ones.
    [[nodiscard]] const Settings& configured() const { return effective_.configured(); }

    /// The only mutations: the committed log at load, then what was decided here.
    void load(const metadata::MetadataImage& committed);
    /// The same in two steps. The second takes long, and uses nothing that heartbeats change.
    void load_image(const metadata::MetadataImage& committed);
    void index_topic_names();
    /// They change by control records, which are not replayed here.
    void set_voters(std::vector<BrokerId> voters) { image_.voters = std::move(voters); }
    /// `end`: the log's end behind these records.
    Status replay(std::span<const protocol::MetadataRecord> records,
                  Offset end,
                  LeaderEpoch epoch,
                  WallTime timestamp);

    /// `replay` in three steps. The first two take long, and use nothing that heartbeats change.
    struct Transition {
        metadata::ImagePtr image;
        metadata::MetadataChanges changes;
    };
    [[nodiscard]] Result<Transition> prepare(std::span<const protocol::MetadataRecord> records,
                                             Offset end,
                                             LeaderEpoch epoch,
                                             WallTime timestamp) const;
    void index_topic_names(const metadata::MetadataChanges& changes);
    void adopt(const Transition& transition);

private:
    using NewTopic = protocol::CreateTopicsRequest::CreatableTopic;
    using TopicResult = protocol::CreateTopicsResponse::CreatableTopicResult;
    using Records = std::vector<protocol::MetadataRecord>;

    using Collisions = std::map<std::string, std::set<std::string>>;

    [[nodiscard]] TopicResult create_topic(const NewTopic& topic,
                                           const Uuid& id,
                                           Collisions& in_request,
                                           Records& records) const;
    [[nodiscard]] Status check_topic_name(const std::string& name,
                                          const Collisions& in_request) const;
    [[nodiscard]] Result<Records> new_topic_records(const NewTopic& topic, const Uuid& id) const;
    [[nodiscard]] Status add_placed(const NewTopic& topic, const Uuid& id, Records& records) const;
    [[nodiscard]] Status add_assigned(const NewTopic& topic,
                                      const Uuid& id,
                                      Records& records) const;
    [[nodiscard]] TopicResult describe_new_topic(const NewTopic& topic,
                                                 const Uuid& id,
                                                 const Records& records) const;
    [[nodiscard]] Status check_registration(const protocol::BrokerRegistrationRequest& request,
                                            OldIncarnation old) const;
    [[nodiscard]] Result<const metadata::Broker*> registered(int32_t broker, int64_t epoch) const;
    [[nodiscard]] OldIncarnation fate_of(const metadata::Broker& old,
                                         const protocol::BrokerRegistrationRequest& request) const;
    [[nodiscard]] bool may_lack_records(const metadata::Broker& old,
                                        const protocol::BrokerRegistrationRequest& request) const;
    void fence(const metadata::Broker& broker, Changes& changes) const;
    bool lose(const metadata::Broker& broker,
              const std::vector<Uuid>& directories,
              Changes& changes) const;
    Controller(const Controller& other, Collisions collisions);
    void shut_down(const metadata::Broker& broker,
                   const protocol::BrokerHeartbeatRequest& request,
                   Decision<protocol::BrokerHeartbeatResponse>& decision) const;
    [[nodiscard]] ErrorCode assign_directory(const metadata::Broker& broker,
                                             const Uuid& directory,
                                             const Uuid& topic_id,
                                             int32_t index,
                                             bool is_disk_full,
                                             Changes& changes) const;
    [[nodiscard]] ElectionView view_of_leaving(BrokerId broker) const;
    [[nodiscard]] ElectionView view_of_coming(BrokerId broker) const;

    std::string cluster_id_;
    TestFaults faults_;
    metadata::EffectiveSettings effective_;
    metadata::MetadataImage image_;
    metadata::SlowDisks slow_disks_;
    BrokerSessions sessions_;
    HandoverTable handovers_;
    /// Per broker, the last incarnation that this controller saw replaced. It never registers again.
    std::map<BrokerId, Uuid> replaced_incarnations_;
    /// Names that would share a metric's name: by the name with '_' for every '.' (trap 22).
    Collisions collisions_;
};

}  // namespace ottla::controller
