// SPDX-License-Identifier: Apache-2.0
// Brokers that have returned under their name at another IP address (docs/adr/0330). DNS servers and clients cache the
// old one, so for a while such a broker follows, but gets no role in which clients need it if another broker can take it.
//
// The broker itself says so, with a feature in its registration, and amends the registration when the time is over. So
// the state is in the metadata log, and outlasts a change of the controller. Apache Kafka ignores both features.
// pure
#pragma once

#include <string_view>

#include "metadata/image.h"

namespace ottla::metadata {

/// Followed by the IP address of the process. The next process of this broker compares it with its own.
inline constexpr std::string_view kAddressFeaturePrefix = "ottla.address:";
inline constexpr std::string_view kNewAddressFeature = "ottla.new.address";

inline bool has_new_address(const MetadataImage& image, BrokerId broker) {
    const Broker* const registered = image.broker(broker);
    return registered != nullptr && registered->features.contains(kNewAddressFeature);
}

}  // namespace ottla::metadata
