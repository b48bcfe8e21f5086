// SPDX-License-Identifier: Apache-2.0
// EndOffsets: the log starts and high watermarks of any partitions, for computing lag. They come
// from this node's in-sync replicas, or else from the leaders. A partition whose leader does not respond
// within two seconds is left out. Belongs to one shard; close it before it is destroyed.
#pragma once

#include <map>
#include <vector>

#include "base/log_range.h"
#include "client/connections.h"
#include "server/frontend.h"

namespace ottla::server {

using Ends = std::map<broker::PartitionKey, LogRange>;

class EndOffsets {
public:
    using Keys = std::vector<broker::PartitionKey>;
    using Epochs = std::map<broker::PartitionKey, LeaderEpoch>;
    using EpochEnds = std::map<broker::PartitionKey, Offset>;
    /// A follower's high watermark costs no request, but may be slightly behind.
    enum class From : uint8_t { leader, in_sync_replica };

    EndOffsets(Frontend& frontend, From from);

    /// `wanted` is sorted.
    Task<Ends> of(Keys wanted);
    /// Where the records of a leader epoch end in the leader's log. A partition that is still in that epoch is left out.
    Task<EpochEnds> of_epochs(Epochs wanted);
    Task<> close() { return connections_.close(); }

private:
    Task<Ends> from_leader(BrokerId leader, Keys keys);
    Task<EpochEnds> epochs_from_leader(BrokerId leader, Epochs wanted);
    [[nodiscard]] std::optional<Endpoint> address_of(BrokerId broker) const;

    Frontend& frontend_;
    Runtime& runtime_;
    const broker::MetadataView& metadata_;
    From from_;
    client::Connections connections_;
};

}  // namespace ottla::server
