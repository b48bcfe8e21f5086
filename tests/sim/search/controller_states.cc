// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/search/controller_states.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/uuid.h"
#include "controller/configs.h"
#include "controller/reassignments.h"
#include "metadata/features.h"
#include "replication/partition_metadata.h"

namespace ottla::search {
namespace {

using Kind = Event::Kind;

constexpr const char* kCluster = "search";
constexpr const char* kTopic = "t";
constexpr Uuid kTopicId{{9}};
constexpr int64_t kCaughtUp = 1'000'000;

std::vector<int32_t> numbers(const std::vector<BrokerId>& brokers) {
    std::vector<int32_t> values;
    values.reserve(brokers.size());
    for (const BrokerId broker : brokers) values.push_back(broker.value());
    return values;
}

std::vector<int32_t> brokers_in(int32_t mask) {
    std::vector<int32_t> brokers;
    for (int32_t id = 1; id <= kBrokers; ++id) {
        if ((mask & (1 << id)) != 0) brokers.push_back(id);
    }
    return brokers;
}

Uuid numbered(int32_t broker, int64_t number) {
    return make_uuid(static_cast<uint64_t>(broker), static_cast<uint64_t>(number));
}

std::string describe_brokers(const metadata::MetadataImage& image) {
    std::string text;
    for (const auto& [id, broker] : image.brokers) {
        text += fmt::format(" {}@{}{}", id.value(), broker->epoch.value(),
                            broker->fenced ? "(fenced)" : "");
    }
    return text;
}

}  // namespace

std::string to_string(const Event& event) {
    switch (event.kind) {
        case Kind::fence: return fmt::format("broker {} is fenced", event.value);
        case Kind::unfence: return fmt::format("broker {} is unfenced", event.value);
        case Kind::restart: return fmt::format("broker {} restarts", event.value);
        case Kind::restart_unclean:
            return fmt::format("broker {} restarts without its records", event.value);
        case Kind::lose_directory: return fmt::format("broker {} loses a directory", event.value);
        case Kind::replace_directory:
            return fmt::format("broker {} restarts with a new directory", event.value);
        case Kind::assign_directory:
            return fmt::format("broker {} assigns its replica to a directory", event.value);
        case Kind::set_min_isr: return fmt::format("min.insync.replicas becomes {}", event.value);
        case Kind::reassign: break;
    }
    if (event.value == 0) return "the reassignment is cancelled";
    return fmt::format("the partition is reassigned to {}", brokers_in(event.value));
}

ControllerStates::ControllerStates(TestFaults faults) : controller_(kCluster, Settings{}, faults) {}

ImageId ControllerStates::create(const std::vector<int32_t>& replicas, int32_t min_isr) {
    controller_.load({});
    replay(controller_.activate({}));
    for (int32_t id = 1; id <= kBrokers; ++id) {
        replay(registration(id, Kind::restart_unclean));
        replay(heartbeat(*controller_.image().broker(BrokerId{id}), Kind::unfence));
    }
    protocol::CreateTopicsRequest request;
    request.topics.push_back(
        {kTopic, -1, -1, {{0, replicas}}, {{"min.insync.replicas", std::to_string(min_isr)}}});
    replay(controller_.create_topics(request, std::span(&kTopicId, 1)).records);
    ImageId image = intern();
    for (const int32_t id : replicas) image = after(image, {Kind::assign_directory, id});
    return image;
}

ImageId ControllerStates::after(ImageId from, Event event) {
    const auto known = edges_[from].find(event);
    if (known != edges_[from].end()) return known->second;
    load(from);
    replay(decide(images_[from], event));
    ImageId to = intern();
    // A new replica reports its directory at once.
    for (const BrokerId id : std::vector(images_[to].partition.replicas)) {
        if (images_[from].partition.has_replica(id)) continue;
        to = after(to, {Kind::assign_directory, id.value()});
    }
    edges_[from].emplace(event, to);
    return to;
}

ControllerStates::Altered ControllerStates::alter(ImageId from,
                                                  uint32_t number,
                                                  replication::IsrMember leader,
                                                  const replication::IsrProposal& proposal) {
    const auto known = alterations_[from].find(number);
    if (known != alterations_[from].end()) return known->second;
    protocol::AlterPartitionRequest request;
    request.broker_id = leader.id.value();
    request.broker_epoch = leader.epoch.value();
    request.topics.emplace_back().topic_id = kTopicId;
    auto& entry = request.topics.back().partitions.emplace_back();
    entry.leader_epoch = proposal.leader_epoch.value();
    entry.partition_epoch = proposal.partition_epoch;
    for (const replication::IsrMember& member : proposal.members) {
        entry.new_isr_with_epochs.push_back({member.id.value(), member.epoch.value()});
    }
    load(from);
    const auto decision =
        controller_.alter_partition(request, protocol::AlterPartitionRequest::kMaxVersion);
    replay(decision.records);
    Altered altered{intern(), {ErrorCode::request_timed_out}};
    if (decision.response.error_code == 0) {
        const auto& told = decision.response.topics.at(0).partitions.at(0);
        altered.response = {static_cast<ErrorCode>(told.error_code), told.partition_epoch};
    }
    alterations_[from].emplace(number, altered);
    return altered;
}

/// The controller has heard from every broker, so it removes fenced ones from the ISR at once.
void ControllerStates::load(ImageId id) {
    controller_.load(*images_[id].metadata);
    for (const auto& [broker_id, broker] : controller_.image().brokers) {
        controller_.sessions().heard(broker_id, broker->epoch, {.in_this_process = true});
    }
}

ControllerStates::Records ControllerStates::decide(const Image& image, Event event) const {
    switch (event.kind) {
        case Kind::fence:
        case Kind::unfence:
        case Kind::lose_directory: return heartbeat(image.broker(event.value), event.kind);
        case Kind::restart:
        case Kind::restart_unclean:
        case Kind::replace_directory: return registration(event.value, event.kind);
        case Kind::assign_directory: {
            const metadata::Broker& broker = image.broker(event.value);
            protocol::AssignReplicasToDirsRequest request;
            request.broker_id = event.value;
            request.broker_epoch = broker.epoch.value();
            request.directories.push_back({broker.log_dirs.front(), {{kTopicId, {{0}}}}});
            return controller_.assign_replicas_to_dirs(request).records;
        }
        case Kind::set_min_isr: {
            protocol::IncrementalAlterConfigsRequest request;
            request.resources.push_back(
                {static_cast<int8_t>(metadata::ResourceType::topic),
                 kTopic,
                 {{"min.insync.replicas", 0, std::to_string(event.value)}}});
            return controller::incremental_alter_configs(controller_.image(),
                                                         controller_.settings(), request)
                .records;
        }
        case Kind::reassign: break;
    }
    protocol::AlterPartitionReassignmentsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = kTopic;
    topic.partitions.emplace_back().replicas =
        event.value == 0 ? std::nullopt : std::optional(brokers_in(event.value));
    return controller::alter_partition_reassignments(controller_.view(), request).records;
}

ControllerStates::Records ControllerStates::heartbeat(const metadata::Broker& broker,
                                                      Kind kind) const {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = broker.id.value();
    request.broker_epoch = broker.epoch.value();
    request.current_metadata_offset = kCaughtUp;
    request.want_fence = kind == Kind::fence;
    if (kind == Kind::lose_directory) request.offline_log_dirs = {broker.log_dirs.front()};
    return controller_.heartbeat(request).records;
}

/// A broker has two directories; its replica is in the first. Broker epochs count restarts, so that images that differ
/// only in the length of the metadata log are equal.
ControllerStates::Records ControllerStates::registration(int32_t id, Kind kind) const {
    const metadata::Broker* const old = controller_.image().broker(BrokerId{id});
    const int64_t epoch = old == nullptr ? 1 : old->epoch.value() + 1;
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = kCluster;
    request.incarnation_id = numbered(id, epoch);
    request.listeners = {{"PLAINTEXT", "host", 9092, 0}};
    for (const auto& [name, range] : metadata::supported_features()) {
        request.features.push_back({name, range.min, range.max});
    }
    const bool keeps_directory = old != nullptr && kind != Kind::replace_directory;
    request.log_dirs = {keeps_directory ? old->log_dirs.front() : numbered(id, epoch),
                        numbered(id, 0)};
    request.previous_broker_epoch = kind == Kind::restart ? epoch - 1 : -1;
    Records records =
        controller_.register_broker(request, controller::OldIncarnation::is_gone, Offset{0})
            .records;
    CHECK(!records.empty(), "the controller accepts the registration");
    std::get<protocol::RegisterBrokerRecord>(records.back()).broker_epoch = epoch;
    return records;
}

void ControllerStates::replay(const Records& records) {
    const Status replayed = controller_.replay(records, Offset{1}, LeaderEpoch{1}, WallTime{1});
    CHECK(replayed.has_value(), "what the controller decides can be replayed");
}

ImageId ControllerStates::intern() {
    Image image{.metadata = std::make_shared<const metadata::MetadataImage>(controller_.image())};
    image.partition = *image.metadata->partition(kTopic, PartitionIndex{0});
    image.min_isr = std::stoi(*image.metadata->config_value(metadata::ResourceType::topic, kTopic,
                                                            "min.insync.replicas"));
    replication::ActiveBrokersPtr& active = active_[describe_brokers(*image.metadata)];
    if (!active) active = replication::active_brokers(*image.metadata);
    image.leadership = replication::leadership_of(image.partition, active);
    const auto id = static_cast<ImageId>(images_.size());
    images_.push_back(std::move(image));

    const metadata::Partition& partition = images_.back().partition;
    std::string key =
        fmt::format("{} {} {} {} {}", describe(id), numbers(partition.adding_replicas),
                    numbers(partition.removing_replicas), numbers(partition.last_known_eligible),
                    partition.leader_recovery_state);
    for (const Uuid& directory : partition.directories) key += ottla::to_string(directory);
    for (const auto& [broker_id, broker] : controller_.image().brokers) {
        for (const Uuid& directory : broker->log_dirs) key += ottla::to_string(directory);
    }
    const auto [known, is_new] = ids_.emplace(std::move(key), id);
    if (!is_new) images_.pop_back();
    edges_.resize(images_.size());
    alterations_.resize(images_.size());
    return known->second;
}

std::string ControllerStates::describe(ImageId id) const {
    const Image& image = images_[id];
    const metadata::Partition& partition = image.partition;
    return fmt::format("leader {} epoch {}/{} replicas {} ISR {} ELR {} min ISR {}, brokers{}",
                       partition.leader.value(), partition.leader_epoch.value(),
                       partition.partition_epoch, numbers(partition.replicas),
                       numbers(partition.isr), numbers(partition.eligible), image.min_isr,
                       describe_brokers(*image.metadata));
}

}  // namespace ottla::search
