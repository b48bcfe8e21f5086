// SPDX-License-Identifier: Apache-2.0
// DeletionEvidence: why the metadata does not assign a log that a start has found on a disk.
//
// Absence alone proves nothing, because the metadata may be older than the log. A log may be
// removed only if an earlier state of the same metadata history had its topic. A running process
// never changes to another history, so what disappears between two of its images was deleted.
// pure
#pragma once

#include <cstdint>
#include <set>

#include "metadata/image.h"

namespace ottla::metadata {

enum class LogFate : uint8_t {
    assigned,    ///< this broker is a replica
    deleted,     ///< the topic was deleted
    reassigned,  ///< the replica was moved to another broker
    unexplained  ///< the log must be kept
};

struct DeletionEvidence {
    /// The topics of the states from which the current image descends.
    std::set<Uuid> known_topics;
    /// False if a recovery may have undone an assignment to this broker.
    bool trusts_assignments = true;
    /// False after a loss of metadata, which may have undeleted a topic, until such logs are set aside.
    bool trusts_trash = true;

    [[nodiscard]] LogFate fate(const MetadataImage& image,
                               BrokerId self,
                               const Uuid& topic_id,
                               PartitionIndex index) const {
        const bool is_known = known_topics.contains(topic_id);
        const TopicPtr topic = image.topic(topic_id);
        if (!topic) return is_known ? LogFate::deleted : LogFate::unexplained;
        const Partition* const partition = topic->partition(index);
        if (partition == nullptr) return LogFate::unexplained;
        if (partition->has_replica(self)) return LogFate::assigned;
        return is_known && trusts_assignments ? LogFate::reassigned : LogFate::unexplained;
    }
};

}  // namespace ottla::metadata
