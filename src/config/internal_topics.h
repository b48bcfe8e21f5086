// SPDX-License-Identifier: Apache-2.0
// Topics that the broker makes by itself: what a client asked for and nobody had created, and the
// topics of the coordinators, which have settings of their own.
//
// An internal topic is created with as many replicas as are configured or as brokers are registered,
// whichever is less: a cluster of one node has groups, and a broker that is down just then still gets
// its replicas. Our controller raises the number when brokers join (controller/upkeep.h) and Kafka's
// does not, so in a cluster that is still assembling the creation waits a little.
// pure
#pragma once

#include <chrono>
#include <string>

#include "metadata/image.h"
#include "ottla/settings.h"
#include "protocol/create_topics.h"

namespace ottla::broker {

protocol::CreateTopicsRequest::CreatableTopic automatic_topic(const std::string& name,
                                                              const Settings& settings,
                                                              const metadata::MetadataImage& image);

/// Whether the topic would get more replicas once as many brokers are registered as the configuration
/// names controllers. Never on a lone node.
bool expects_more_brokers(const std::string& name,
                          const Settings& settings,
                          const metadata::MetadataImage& image);
/// They may never come: controllers need not be brokers.
inline constexpr std::chrono::seconds kWaitForBrokers{5};

}  // namespace ottla::broker
