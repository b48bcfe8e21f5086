// SPDX-License-Identifier: Apache-2.0
// The loads that the balancer plans with are kept in the metadata. Otherwise a new controller would
// measure others, and move replicas. Each is a hidden topic resource (docs/FORMATS.md).
// pure
#pragma once

#include <vector>

#include "controller/balancer/load_history.h"
#include "protocol/metadata_records.h"

namespace ottla::balancer {

LoadHistory::Summary stored_loads(const metadata::MetadataImage& image);
/// The next few records that make the metadata have `wanted`, or its 10,000 busiest partitions.
std::vector<protocol::ConfigRecord> load_changes(const metadata::MetadataImage& image,
                                                 const LoadHistory::Summary& wanted);

}  // namespace ottla::balancer
