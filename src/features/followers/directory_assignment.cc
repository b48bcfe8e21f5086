// SPDX-License-Identifier: Apache-2.0
#include "features/followers/directory_assignment.h"

#include "protocol/assign_replicas_to_dirs.h"
#include "shard/shard.h"

namespace ottla::broker {

Task<bool> assign_reserved_directory(Shard& shard, Uuid directory, std::vector<PartitionKey> keys) {
    const metadata::Broker* const self = shard.image().broker(shard.facts().id);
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
    controller::Asker caller;
    caller.is_this_process = true;
    const auto response = co_await shard.ask_controller(std::move(request), std::move(caller));
    co_return response && response->error_code == 0;
}

}  // namespace ottla::broker
