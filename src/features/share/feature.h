// SPDX-License-Identifier: Apache-2.0
// The delivery of records to share groups (KIP-932), as src/node sees it. Membership is in
// features/groups.
//
//   state/         the pure cores
//   coordinator/   the share coordinator on __share_group_state, and its client
//   delivery/      share partitions, on the shard that owns the log
//   handlers/      share sessions, ShareFetch and ShareAcknowledge
#pragma once

#include <memory>
#include <vector>

#include "contracts/share_state.h"
#include "server/frontend.h"

namespace ottla::broker {

/// Locks do not survive a leader change, so a controlled shutdown begins with this.
class ShareDrain {
public:
    /// Stops the delivery on all shards. Returns when the records in flight are acknowledged and the
    /// pending dead letters written, or after ottla.share.drain.timeout.ms.
    virtual Task<> drain() = 0;

protected:
    ~ShareDrain() = default;
};

struct ShareFeatures {
    /// To be added to the shard in this order.
    std::vector<std::unique_ptr<Feature>> features;
    ShareStateClient& state;
    ShareReporter& reporter;
    ShareDrain& drain;
};

ShareFeatures make_share_features(const Services& services, server::Frontend& frontend);

}  // namespace ottla::broker
