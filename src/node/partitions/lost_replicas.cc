// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/lost_replicas.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/uuid.h"
#include "remote/format/metadata_events.h"

namespace ottla::node {

Result<std::string> rebuild_blocker(const metadata::MetadataImage& image,
                                    BrokerId self,
                                    const Uuid& directory,
                                    std::span<const TopicPartition> lost) {
    const TopicPartition* blocked = nullptr;
    for (const TopicPartition& name : lost) {
        const metadata::Partition& partition = *image.topic(name.topic)->partition(name.partition);
        if (partition.replicas.size() == 1) {
            return fail(
                ErrorCode::invalid_argument,
                fmt::format("the log directory with directory.id={0} is missing, and it had the "
                            "only replica of {1}-{2}, so it is not rebuilt automatically. Mount "
                            "its disk, or delete that topic. To accept the loss of all partitions "
                            "that have no other replica, start with ottla.lost.directories={0}",
                            to_string(directory), name.topic, name.partition.value()));
        }
        const bool has_other_leader = partition.leader != kNoBroker && !partition.in_isr(self);
        if (!has_other_leader && blocked == nullptr) blocked = &name;
    }
    if (blocked == nullptr) return std::string();
    return fmt::format(
        "another broker to lead {0}-{1} before this node rebuilds its lost log directory. If no "
        "other replica is eligible, acknowledged records are lost: `ottla topic elect-leaders {0} "
        "--unclean` or ottla.lost.directories={2} accepts that",
        blocked->topic, blocked->partition.value(), to_string(directory));
}

Status check_not_left_out(const metadata::MetadataImage& image,
                          BrokerId self,
                          std::span<const TopicPartition> lost,
                          bool is_accepted) {
    // A restore registers each broker under the id of this topic, until the broker starts.
    const metadata::TopicPtr topic = image.topic(remote::kMetadataTopic);
    const metadata::Broker* const broker = image.broker(self);
    if (!topic || broker == nullptr || broker->incarnation != topic->id) return {};
    const auto first = std::ranges::find_if(lost, [&](const TopicPartition& name) {
        const metadata::Partition& partition = *image.topic(name.topic)->partition(name.partition);
        return !is_accepted || partition.replicas.size() == 1;
    });
    if (first == lost.end()) return {};
    return fail(
        ErrorCode::invalid_argument,
        fmt::format("this cluster comes from `ottla restore`, which has not run on broker {0}, so "
                    "it lacks {1} replica(s) (first: {2}-{3}). Empty its log directories, and run "
                    "`ottla restore` on it with the options of the other nodes. To give up its "
                    "records instead, run `ottla broker unregister {0} --force` first",
                    self.value(), lost.size(), first->topic, first->partition.value()));
}

}  // namespace ottla::node
