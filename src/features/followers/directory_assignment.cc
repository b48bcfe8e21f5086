// SPDX-License-Identifier: Apache-2.0
#include "features/followers/directory_assignment.h"

#include "protocol/assign_replicas_to_dirs.h"
#include "shard/controller_client.h"

namespace ottla::broker {

Task<bool> assign_reserved_directory(ControllerClient& controller,
                                     const metadata::Broker* self,
                                     Uuid directory,
                                     std::vector<PartitionKey> keys) {
    if (self == nullptr) co_return false;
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
    const auto response = co_await controller.send(std::move(request));
    co_return response && response->error_code == 0;
}

}  // namespace ottla::broker
