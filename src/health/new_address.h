// SPDX-License-Identifier: Apache-2.0
// A broker with a new address (metadata/new_addresses.h) has this among its `address_problems`. It is then not ready, but
// nothing is wrong with it, so the cluster's health only warns. pure
#pragma once

#include <string_view>

namespace ottla::health {

inline constexpr std::string_view kNewAddressProblem =
    "the broker has a new IP address, and waits until DNS caches have dropped the old one "
    "(ottla.address.change.delay.ms)";

}  // namespace ottla::health
