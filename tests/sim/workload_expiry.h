// SPDX-License-Identifier: Apache-2.0
// Clients for everything that expires, and the check that replicas agree afterwards.
#pragma once

#include <string_view>

#include "tests/sim/cluster_world.h"

namespace ottla::sim {

/// The value of records whose transaction is never committed.
inline constexpr std::string_view kAbortedValue = "aborted";

/// Broker settings with which compaction, also of the internal topics, purges within seconds.
void add_fast_compaction(ClusterOptions& options);
/// The same for producer ids, transactional ids and offsets. Retries are then no longer idempotent.
void add_fast_expiry(ClusterOptions& options);

/// For `length`: writes and deletes keys, commits and aborts transactions, deletes records inside
/// batches, and leaves offsets and transactional ids to expire.
void start_expiry_writer(ClusterWorld& world, Duration length);

/// Makes each replica of each partition its leader in turn, and fails the run unless a
/// read_committed consumer gets the same result from all of them (invariant 11).
void start_replica_comparison(ClusterWorld& world);

}  // namespace ottla::sim
