// SPDX-License-Identifier: Apache-2.0
// The invariant of tiered storage: each offset from the log start on that a replica does not have locally is in a finished
// remote segment of its lineage. It is judged by the committed metadata events and by the batches in the bucket, without the
// broker's own rules. The log start is the highest that any replica has had.
//
// Each call returns what is violated, or nothing.
#pragma once

#include <map>
#include <set>
#include <string>

#include "remote/format/metadata_events.h"
#include "storage/log/log.h"
#include "tests/sim/sim_object_store.h"

namespace ottla::sim {

class TieredHistory {
public:
    explicit TieredHistory(const SimBucket& bucket) : bucket_(bucket) {}

    std::string log_seen(BrokerId node, const storage::Log& log);
    std::string event_committed(const Buffer& value);
    void topic_deleted(const Uuid& id) { deleted_topics_.insert(id); }
    [[nodiscard]] std::string check_all() const;
    /// Below this offset, some replica has records only in the remote store.
    [[nodiscard]] Offset max_local_start(const Uuid& topic_id, PartitionIndex index) const;

private:
    struct Replica {
        Offset local_start;
        storage::LeaderEpochs epochs;
    };
    struct Partition {
        Offset log_start;
        std::map<BrokerId, Replica> replicas;
        std::map<Uuid, remote::RemoteSegment> segments;
    };

    [[nodiscard]] std::string check(const remote::RemotePartition& name,
                                    BrokerId node,
                                    Offset from) const;
    [[nodiscard]] std::string check(const remote::RemotePartition& name) const;
    /// How far from `from` on the stored objects have the replica's batches.
    [[nodiscard]] Offset stored_end(const remote::RemotePartition& name,
                                    const remote::RemoteSegment& segment,
                                    const Replica& replica,
                                    Offset from) const;

    const SimBucket& bucket_;
    std::map<remote::RemotePartition, Partition> partitions_;
    std::set<Uuid> deleted_topics_;
};

}  // namespace ottla::sim
