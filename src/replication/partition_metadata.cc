// SPDX-License-Identifier: Apache-2.0
#include "replication/partition_metadata.h"

namespace ottla::replication {

ActiveBrokersPtr active_brokers(const metadata::MetadataImage& image) {
    ActiveBrokers active{.slow_disks = metadata::SlowDisks(image), .image_end = image.end};
    for (const auto& [id, broker] : image.brokers) {
        if (broker->fenced || broker->in_controlled_shutdown) continue;
        active.by_id[id] = {broker->epoch, broker->rack.value_or("")};
    }
    return std::make_shared<const ActiveBrokers>(std::move(active));
}

Leadership leadership_of(const metadata::Partition& partition, ActiveBrokersPtr active) {
    return {.leader = partition.leader,
            .epoch = partition.leader_epoch,
            .partition_epoch = partition.partition_epoch,
            .replicas = partition.replicas,
            .in_sync_replicas = partition.isr,
            .eligible = partition.eligible,
            .active = std::move(active),
            .directories = partition.directories};
}

}  // namespace ottla::replication
