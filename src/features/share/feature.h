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

struct ShareFeatures {
    /// To be added to the shard in this order.
    std::vector<std::unique_ptr<Feature>> features;
    ShareStateClient& state;
    ShareReporter& reporter;
};

ShareFeatures make_share_features(const Services& services, server::Frontend& frontend);

}  // namespace ottla::broker
