// SPDX-License-Identifier: Apache-2.0
// ReplicaStarter: restarts the log of a follower whose next records its leader has only in the remote store. The log
// continues behind a remote segment, with that segment's leader epochs and producer snapshot.
//
// Invariant: the leader has confirmed that the segment is of its lineage.
#pragma once

#include <set>

#include "features/tiering/read/remote_reader.h"

namespace ottla::tiering {

class ReplicaStarter {
public:
    ReplicaStarter(const TieringContext& context, broker::TopicClient& client, RemoteReader& reader)
        : context_(context), client_(client), reader_(reader) {}

    /// One attempt, unless one is under way. The follower's next fetch brings the next.
    void start(replication::Partition& partition);

private:
    Task<> run(remote::RemotePartition partition, LeaderEpoch epoch);
    Task<Status> restart(PartitionKey key, LeaderEpoch epoch);
    Task<Result<Offset>> first_offset_to_fetch(PartitionKey key);
    Task<Result<RemoteSegment>> segment_reaching(PartitionKey key, Offset offset);

    const TieringContext& context_;
    broker::TopicClient& client_;
    RemoteReader& reader_;
    std::set<PartitionKey> running_;
    Budget slots_{context_.runtime, 16};
};

}  // namespace ottla::tiering
