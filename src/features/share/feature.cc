// SPDX-License-Identifier: Apache-2.0
#include "features/share/feature.h"

#include "features/share/coordinator/share_coordinators.h"
#include "features/share/coordinator/state_client.h"
#include "features/share/delivery/share_partitions.h"
#include "features/share/handlers/share_sessions.h"

namespace ottla::broker {

ShareFeatures make_share_features(const Services& services, server::Frontend& frontend) {
    auto coordinators = std::make_unique<share::ShareCoordinators>(services);
    auto client = std::make_unique<share::StateClient>(services, *coordinators);
    auto partitions = std::make_unique<share::SharePartitions>(services, *client);
    auto sessions = std::make_unique<share::ShareSessions>(services, *partitions);
    frontend.add_apis(*coordinators, share::share_state_apis());
    frontend.add_apis(*sessions, share::share_delivery_apis());
    ShareFeatures made{{}, *client, *partitions};
    made.features.push_back(std::move(coordinators));
    made.features.push_back(std::move(client));
    made.features.push_back(std::move(partitions));
    made.features.push_back(std::move(sessions));
    return made;
}

}  // namespace ottla::broker
