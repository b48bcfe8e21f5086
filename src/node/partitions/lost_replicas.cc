// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/lost_replicas.h"

#include <fmt/format.h>

#include "base/uuid.h"
#include "remote/format/metadata_events.h"

namespace ottla::node {

Result<std::string> rebuild_blocker(const metadata::MetadataImage& image,
                                    BrokerId self,
                                    const Uuid& directory,
                                    std::span<const TopicPartition> lost) {
    const std::string_view restore_hint =
        image.topic(remote::kMetadataTopic) ? ". If this node missed the cluster's `ottla "
                                              "restore`, empty its directories and run that instead"
                                            : "";
    const TopicPartition* blocked = nullptr;
    for (const TopicPartition& name : lost) {
        const metadata::Partition& partition = *image.topic(name.topic)->partition(name.partition);
        if (partition.replicas.size() == 1) {
            return fail(
                ErrorCode::invalid_argument,
                fmt::format("the log directory with directory.id={0} is missing, and it had the "
                            "only replica of {1}-{2}, so it is not rebuilt automatically. Mount "
                            "its disk, or delete that topic. To accept the loss of all partitions "
                            "that have no other replica, start with ottla.lost.directories={0}{3}",
                            to_string(directory), name.topic, name.partition.value(),
                            restore_hint));
        }
        const bool has_other_leader = partition.leader != kNoBroker && !partition.in_isr(self);
        if (!has_other_leader && blocked == nullptr) blocked = &name;
    }
    if (blocked == nullptr) return std::string();
    return fmt::format(
        "another broker to lead {0}-{1} before this node rebuilds its lost log directory. If no "
        "other replica is eligible, acknowledged records are lost: `ottla topic elect-leaders {0} "
        "--unclean` or ottla.lost.directories={2} accepts that{3}",
        blocked->topic, blocked->partition.value(), to_string(directory), restore_hint);
}

}  // namespace ottla::node
