// SPDX-License-Identifier: Apache-2.0
// Controller: in which directory of its broker a replica lies (KIP-858).
#include <algorithm>

#include "controller/controller.h"
#include "controller/placement.h"
#include "metadata/directory_ids.h"
#include "metadata/undelete.h"

namespace ottla::controller {
namespace {

using protocol::AssignReplicasToDirsRequest;
using protocol::AssignReplicasToDirsResponse;

metadata::Partition with_directory(metadata::Partition partition,
                                   BrokerId broker,
                                   const Uuid& directory) {
    partition.directories.resize(partition.replicas.size());
    const auto at = std::ranges::find(partition.replicas, broker);
    partition.directories[static_cast<size_t>(at - partition.replicas.begin())] = directory;
    return partition;
}

/// A replica that begins anew on another disk stays offline while nobody leads and others may have the records: as the
/// last known leader it would be elected empty, and they would truncate theirs.
bool awaits_leader(const metadata::MetadataImage& image,
                   const metadata::Partition& partition,
                   BrokerId replica) {
    const auto has_disk = [&](BrokerId one) {
        const metadata::Broker* const broker = image.broker(one);
        const Uuid directory = partition.directory_of(one);
        const bool is_under_repair = directory == metadata::kLostDirectory;
        return broker != nullptr && (is_under_repair || serves(*broker, directory));
    };
    return partition.leader == kNoBroker && !has_disk(replica) &&
           std::ranges::any_of(partition.replicas, has_disk);
}

/// The replica that is leaving has no log (metadata/undelete.h).
PartitionChange withdraw(ElectionView view,
                         const metadata::Topic& topic,
                         PartitionIndex index,
                         const metadata::Partition& partition) {
    if (!partition.in_isr(view.leaving) && std::ranges::count(partition.eligible, view.leaving) == 0)
        return {};
    view.unclean = true;
    PartitionChange change = elect(view, topic, index, partition, Cause::failure);
    // It may have been elected, but it is no better last resort than the leader before it.
    if (change.record && change.record->last_known_elr == std::vector{view.leaving.value()} &&
        !partition.eligible.empty())
        change.record->last_known_elr = {partition.eligible.back().value()};
    return change;
}

}  // namespace

ErrorCode Controller::assign_directory(const metadata::Broker& broker,
                                       const Uuid& directory,
                                       const Uuid& topic_id,
                                       int32_t number,
                                       bool is_disk_full,
                                       Changes& changes) const {
    const metadata::TopicPtr topic = image_.topic(topic_id);
    if (topic == nullptr) return ErrorCode::unknown_topic_id;
    const PartitionIndex index{number};
    const metadata::Partition* const partition = topic->partition(index);
    if (partition == nullptr) return ErrorCode::unknown_topic_or_partition;
    if (!partition->has_replica(broker.id)) return ErrorCode::not_leader_or_follower;
    if (directory == metadata::kAbsentDirectory) {
        changes.add(withdraw(view_of_leaving(broker.id), *topic, index, *partition));
        return ErrorCode::none;
    }
    if (partition->directory_of(broker.id) == directory) return ErrorCode::none;
    if (awaits_leader(image_, *partition, broker.id)) return ErrorCode::leader_not_available;
    if (is_disk_full && partition->leader == broker.id) {
        // The broker repeats its request, and goes offline once it is a follower.
        PartitionChange handover = elect(view(), *topic, index, *partition, Cause::full_disk);
        if (handover.awaited == broker.id) {
            changes.add(std::move(handover));
            return ErrorCode::operation_not_attempted;
        }
    }
    const metadata::Partition moved = with_directory(*partition, broker.id, directory);
    PartitionChange change =
        serves(broker, directory)
            ? elect(view(), *topic, index, moved, Cause::recovery)
            : elect(view_of_leaving(broker.id), *topic, index, moved, Cause::failure);
    if (!change.record) change.record = {.partition_id = number, .topic_id = topic_id};
    // Already there where a reassignment ended with it.
    if (!change.record->directories) change.record->directories = moved.directories;
    changes.add(std::move(change));
    return ErrorCode::none;
}

Decision<AssignReplicasToDirsResponse> Controller::assign_replicas_to_dirs(
    const AssignReplicasToDirsRequest& request) const {
    Decision<AssignReplicasToDirsResponse> decision;
    decision.atomic = false;
    const auto known = registered(request.broker_id, request.broker_epoch);
    if (!known) {
        decision.response.error_code = wire_code(known.error().code);
        return decision;
    }
    const metadata::Broker& broker = **known;
    for (const auto& directory : request.directories) {
        auto& told = decision.response.directories.emplace_back();
        told.id = directory.id;
        for (const auto& topic : directory.topics) {
            auto& of_topic = told.topics.emplace_back();
            of_topic.topic_id = topic.topic_id;
            for (const auto& partition : topic.partitions) {
                const ErrorCode code = assign_directory(broker, directory.id, topic.topic_id,
                                                        partition.partition_index,
                                                        request.ottla_is_disk_full, decision);
                of_topic.partitions.push_back({partition.partition_index, wire_code(code)});
            }
        }
    }
    return decision;
}

}  // namespace ottla::controller
