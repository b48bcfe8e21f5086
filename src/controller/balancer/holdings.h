// SPDX-License-Identifier: Apache-2.0
// The trash and the set-aside logs of all brokers, for the judgement of base/departure.h. The metadata says where
// deleted topics were. While a broker is decommissioned, all brokers report how they differ from that.
// pure
#pragma once

#include "base/departure.h"
#include "controller/balancer/usage.h"

namespace ottla::balancer {

/// Without live topics, which the planner moves, and without the voters.
departure::Holdings kept_logs(const metadata::MetadataImage& image, const Usage& usage);

}  // namespace ottla::balancer
