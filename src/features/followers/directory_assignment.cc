// SPDX-License-Identifier: Apache-2.0
#include "features/followers/directory_assignment.h"

#include "metadata/directory_ids.h"
#include "protocol/assign_replicas_to_dirs.h"
#include "shard/controller_client.h"

namespace ottla::broker {

namespace {

protocol::AssignReplicasToDirsRequest assignment_request(const metadata::Broker* self,
                                                         const Uuid& directory,
                                                         const std::vector<PartitionKey>& keys) {
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = self->id.value();
    request.broker_epoch = self->epoch.value();
    auto& assigned = request.directories.emplace_back();
    assigned.id = directory;
    for (const PartitionKey& key : keys) {
        if (assigned.topics.empty() || assigned.topics.back().topic_id != key.topic_id) {
            assigned.topics.push_back({key.topic_id, {}});
        }
        assigned.topics.back().partitions.push_back({key.index.value()});
    }
    return request;
}

}  // namespace

Task<bool> assign_reserved_directory(ControllerClient& controller,
                                     const metadata::Broker* self,
                                     Uuid directory,
                                     std::vector<PartitionKey> keys) {
    if (self == nullptr) co_return false;
    const auto response = co_await controller.send(assignment_request(self, directory, keys));
    co_return response && response->error_code == 0;
}

Task<size_t> assign_full_replicas(ControllerClient& controller,
                                  const metadata::Broker* self,
                                  std::vector<PartitionKey> keys) {
    if (self == nullptr) co_return 0;
    auto request = assignment_request(self, metadata::kLostDirectory, keys);
    request.ottla_is_disk_full = true;
    const auto response = co_await controller.send(std::move(request));
    if (!response) co_return 0;
    size_t count = 0;
    for (const auto& directory : response->directories) {
        for (const auto& topic : directory.topics) {
            for (const auto& partition : topic.partitions)
                count += partition.error_code == 0 ? 1 : 0;
        }
    }
    co_return count;
}

}  // namespace ottla::broker
