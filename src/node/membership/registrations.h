// SPDX-License-Identifier: Apache-2.0
// How a node introduces itself to the active controller: as a broker and as a controller, with the addresses at which
// others reach it.
#pragma once

#include <string>
#include <vector>

#include "config/node_facts.h"
#include "metadata/image.h"
#include "ottla/transport.h"
#include "protocol/broker_registration.h"
#include "protocol/controller_registration.h"

namespace ottla::node {

/// A client listener as others should know it.
struct AdvertisedListener {
    std::string name;
    Endpoint endpoint;
    /// Of one that was added at run time; else the node's facts know it.
    std::optional<metadata::SecurityProtocol> protocol{};
};

/// For a node among others, whose clients would be sent here for what the cluster has finalized.
Status check_served_levels(const metadata::MetadataImage& image);

/// Without incarnation, directories and the epoch before.
protocol::BrokerRegistrationRequest broker_registration(const broker::NodeFacts& facts,
                                                        const metadata::MetadataImage& image,
                                                        std::vector<AdvertisedListener> listeners);
/// As a Kafka controller does at every start: what was registered by the program before this one says what that
/// program supported.
protocol::ControllerRegistrationRequest controller_registration(
    const broker::NodeFacts& facts, const metadata::MetadataImage& image, const Uuid& incarnation);

/// Whether the image has the registration that gave a broker this epoch, or a later one. The epoch need not be the
/// offset of its record: Kafka's controllers and older versions do not count a change of the voters just before it.
bool has_registration(const metadata::MetadataImage& image, BrokerId id, BrokerEpoch epoch);

}  // namespace ottla::node
