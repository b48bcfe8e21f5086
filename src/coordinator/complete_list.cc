// SPDX-License-Identifier: Apache-2.0
#include "coordinator/complete_list.h"

#include "shard/partition_table.h"

namespace ottla::broker {

Status check_all_listed(const PartitionTable& partitions,
                        BrokerId self,
                        const metadata::Topic& topic,
                        const CoordinatorEpochs& listed) {
    for (const auto& [index, known] : topic.partitions) {
        const PartitionKey key{topic.id, index};
        bool is_missing = false;
        // The role of an open partition can be newer than the image.
        if (const replication::Partition* const open = partitions.find(key)) {
            const auto found = listed.find(key);
            is_missing = open->leadership().leader == self &&
                         (found == listed.end() || found->second != open->leadership().epoch);
        } else if (partitions.is_opening(key)) {
            is_missing = known->leader == self && known->leader_epoch != LeaderEpoch{0};
        }
        if (is_missing)
            return fail(ErrorCode::coordinator_load_in_progress,
                        "a coordinator has not started yet");
    }
    return {};
}

}  // namespace ottla::broker
