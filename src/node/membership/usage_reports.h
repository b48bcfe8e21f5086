// SPDX-License-Identifier: Apache-2.0
// Measures this broker's disks, replicas and traffic for the balancer, and hands the result to its heartbeats.
#pragma once

#include "node/lifecycle/lifecycle.h"
#include "node/membership/membership.h"
#include "node/partitions/trash.h"
#include "server/frontend.h"
#include "shard/shard.h"

namespace ottla::node {

/// Runs on the control shard until the node stops.
Task<> report_usage(Lifecycle& lifecycle,
                    broker::Shard& control,
                    server::Frontend& frontend,
                    Membership& membership,
                    Trash& trash);

}  // namespace ottla::node
