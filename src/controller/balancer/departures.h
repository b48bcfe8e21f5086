// SPDX-License-Identifier: Apache-2.0
// The replicas and leaderships that left a broker because of its load. They are kept in the metadata,
// so that a new controller does not move them back. Each is a hidden topic resource (docs/FORMATS.md).
// pure
#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "controller/balancer/usage.h"
#include "protocol/metadata_records.h"

namespace ottla::balancer {

/// When a replica (true) or a leadership left that broker.
using Departures = std::map<std::tuple<PartitionId, BrokerId, bool>, Instant>;

/// The times are not stored, so each is `now`.
Departures stored_departures(const metadata::MetadataImage& image, Instant now);
/// The next few records that make the metadata equal to `wanted`; none once it is.
std::vector<protocol::ConfigRecord> departure_changes(const metadata::MetadataImage& image,
                                                      const Departures& wanted);

}  // namespace ottla::balancer
