// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/controller/cluster_model.h"

#include "base/settings/quorum.h"

namespace ottla::controller::test {
namespace {

constexpr Duration kStep = 50ms;
/// Brokers that beat more often are ours, and call every controller.
constexpr Duration kKafkasHeartbeat = 2s;

std::vector<protocol::MetadataRecord> levels(bool eligible_replicas) {
    std::vector<protocol::MetadataRecord> records;
    for (auto level : metadata::levels_of_new_clusters()) {
        if (level.name != metadata::kEligibleReplicasVersion) records.emplace_back(level);
    }
    if (!eligible_replicas) return records;
    protocol::FeatureLevelRecord level;
    level.name = metadata::kEligibleReplicasVersion;
    level.feature_level = 1;
    records.emplace_back(level);
    return records;
}

Uuid directory_of(int32_t id, const ClusterModel::Node& node) {
    return make_uuid(static_cast<uint64_t>(id), 1000 + node.disks);
}

}  // namespace

ClusterModel::ClusterModel(const Settings& settings, bool eligible_replicas)
    : controller("cluster", settings),
      settings_(settings),
      heartbeat_(std::chrono::milliseconds(settings.number(setting::kBrokerHeartbeatIntervalMs))) {
    apply(controller.activate(levels(eligible_replicas)));
}

void ClusterModel::apply(const std::vector<protocol::MetadataRecord>& records) {
    if (records.empty()) return;
    const metadata::MetadataImage before = controller.image();
    end = end + static_cast<int64_t>(records.size());
    const Status done = controller.replay(records, end, LeaderEpoch{1}, WallTime{1});
    ASSERT_TRUE(done) << done.error().detail;
    if (changed) changed(before, controller.image());
}

void ClusterModel::start(int32_t id, bool clean) {
    Node& node = nodes[id];
    node.life = Node::Life::registering;
    node.unclean = node.unclean || !clean;
    ++node.incarnation;
    register_node(id, node);
    look_after();
}

void ClusterModel::register_node(int32_t id, Node& node) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = "cluster";
    request.incarnation_id = make_uuid(static_cast<uint64_t>(id), node.incarnation);
    request.listeners = {{"PLAINTEXT", "host", static_cast<uint16_t>(9090 + id), 0}};
    for (const auto& [name, range] : metadata::supported_features()) {
        request.features.push_back({name, range.min, range.max});
    }
    request.rack = node.rack;
    request.log_dirs = {directory_of(id, node)};
    request.previous_broker_epoch = node.unclean ? -1 : node.epoch;
    const auto response = ask(request);
    if (response.error_code == wire_code(ErrorCode::duplicate_broker_registration)) return;
    ASSERT_EQ(response.error_code, 0);
    node.epoch = response.broker_epoch;
    node.unclean = false;
    node.life = Node::Life::on;
    if (heartbeat_ < kKafkasHeartbeat) {
        controller.sessions().reconnected(BrokerId{id}, BrokerEpoch{node.epoch}, {},
                                          HeartbeatTiming{.interval = heartbeat_});
    }
    beat(id, node);
    tell_directories(id, node);
}

/// Replicas that lay on a disk that is gone begin anew on the one that took its place.
void ClusterModel::tell_directories(int32_t id, const Node& node) {
    const Uuid own = directory_of(id, node);
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = id;
    request.broker_epoch = node.epoch;
    auto& directory = request.directories.emplace_back();
    directory.id = own;
    for (const auto& [name, topic] : image().topics) {
        const metadata::Partition& known = partition(name);
        if (!known.has_replica(BrokerId{id}) || known.directory_of(BrokerId{id}) == own) continue;
        directory.topics.push_back({topic->id, {{0}}});
    }
    if (!directory.topics.empty()) EXPECT_EQ(ask(request).error_code, 0);
}

void ClusterModel::beat(int32_t id, Node& node) {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = id;
    request.broker_epoch = node.epoch;
    request.current_metadata_offset = end.value() - 1;
    if (heartbeat_ < kKafkasHeartbeat) declare({.interval = heartbeat_}, request);
    request.want_shut_down = node.life == Node::Life::stopping;
    const auto response = ask(request);
    EXPECT_EQ(response.error_code, 0);
    if (response.should_shut_down) node.life = Node::Life::off;
    node.next_beat = now + heartbeat_;
}

void ClusterModel::kill(int32_t id, bool silently) {
    nodes.at(id).life = Node::Life::off;
    if (!silently) {
        controller.sessions().disconnected(BrokerId{id}, BrokerEpoch{nodes.at(id).epoch}, kNever);
        controller.sessions().ended(BrokerId{id}, BrokerEpoch{nodes.at(id).epoch}, kNever);
    }
}

void ClusterModel::stop(int32_t id) {
    Node& node = nodes.at(id);
    node.life = Node::Life::stopping;
    beat(id, node);
    look_after();
}

void ClusterModel::look_after() {
    // More steps than there are brokers and topics to look after: it has to come to an end.
    for (int steps = 0; steps < 100; ++steps) {
        const auto records = upkeep_.next(controller, now).records;
        if (records.empty()) return;
        apply(records);
    }
    ADD_FAILURE() << "the upkeep finds no end";
}

void ClusterModel::pass(Duration time) {
    for (const Instant until = now + time; now < until;) {
        now = std::min(now + kStep, until);
        controller.sessions().advance(now);
        for (auto& [id, node] : nodes) {
            if (node.life == Node::Life::registering) register_node(id, node);
            const bool runs = node.life == Node::Life::on || node.life == Node::Life::stopping;
            if (runs && (node.next_beat <= now || node.life == Node::Life::stopping))
                beat(id, node);
        }
        look_after();
    }
}

void ClusterModel::change_controller() {
    const metadata::MetadataImage committed = controller.image();
    // It saw connections close all the time.
    const BrokerSessions seen = controller.sessions();
    controller = Controller("cluster", settings_);
    controller.sessions() = seen;
    controller.load(committed);
    controller.sessions().advance(now);
    controller.sessions().begin_term(committed);
    upkeep_.begin_term(now);
}

void ClusterModel::create(const std::string& topic,
                          const std::vector<int32_t>& replicas,
                          std::vector<std::pair<std::string, std::string>> configs) {
    protocol::CreateTopicsRequest request;
    auto& one = request.topics.emplace_back();
    one.name = topic;
    one.num_partitions = -1;
    one.replication_factor = -1;
    one.assignments = {{0, replicas}};
    for (auto& [name, value] : configs) one.configs.push_back({name, value});
    const auto response = ask(request);
    ASSERT_EQ(response.topics.at(0).error_code, 0)
        << response.topics.at(0).error_message.value_or("");
}

ErrorCode ClusterModel::propose_isr(const std::string& topic, const std::vector<int32_t>& isr) {
    const metadata::Partition& known = partition(topic);
    protocol::AlterPartitionRequest request;
    request.broker_id = known.leader.value();
    request.broker_epoch = nodes.at(request.broker_id).epoch;
    auto& of_topic = request.topics.emplace_back();
    of_topic.topic_id = image().topic(topic)->id;
    auto& wanted = of_topic.partitions.emplace_back();
    wanted.leader_epoch = known.leader_epoch.value();
    wanted.partition_epoch = known.partition_epoch;
    for (const int32_t id : isr) wanted.new_isr_with_epochs.push_back({id, nodes.at(id).epoch});
    const auto response = ask(request);
    if (response.error_code != 0) return ErrorCode{response.error_code};
    return ErrorCode{response.topics.at(0).partitions.at(0).error_code};
}

const metadata::Partition& ClusterModel::partition(const std::string& topic) const {
    return *image().partition(topic, PartitionIndex{0});
}

bool ClusterModel::is_running(BrokerId id) const {
    const auto found = nodes.find(id.value());
    return found != nodes.end() && found->second.life == Node::Life::on;
}

}  // namespace ottla::controller::test
