// SPDX-License-Identifier: Apache-2.0
// Reassignments in progress: which there are, how much of them is copied, and their throttles
// (KIP-73). Shared by the commands that move partitions and by kafka-reassign-partitions.
#pragma once

#include <map>
#include <set>

#include "app/cli/cli.h"
#include "app/cli/copy_meter.h"
#include "client/configs.h"

namespace ottla::app {

struct Reassignment {
    /// With those that are added and removed.
    std::vector<int32_t> replicas;
    std::vector<int32_t> adding;
    std::vector<int32_t> removing;

    static Reassignment between(const std::vector<int32_t>& from, const std::vector<int32_t>& to);
};
using Reassignments = std::map<TopicPartition, Reassignment>;

Task<Result<Reassignments>> list_reassignments(Session session);

/// From the sizes of the replicas. Brokers that do not respond count as empty.
Task<std::map<TopicPartition, CopyProgress>> measure_copies(Session session,
                                                            const Reassignments& moves);

/// Bytes per second, with an optional suffix K, M or G (powers of 1024).
Result<int64_t> parse_rate(std::string_view text);

/// Changes of dynamic settings, by resource.
using ConfigEdits =
    std::map<std::pair<client::ConfigOf, std::string>, std::vector<client::ConfigChange>>;

/// Limits the copying of `moves` to `rate` bytes per second on each broker.
ConfigEdits throttle_edits(const Reassignments& moves, int64_t rate);
/// Removes the throttles of replication and of moves between directories.
ConfigEdits unthrottle_edits(const std::set<std::string>& topics, const std::set<int32_t>& brokers);
/// Removes the throttle that an earlier command has set for `moves`, if the lists of throttled replicas name one
/// of them: those lists, and the rates of the brokers in them.
Task<Result<ConfigEdits>> leftover_throttle_edits(Session session,
                                                  const Reassignments& moves,
                                                  std::set<std::string> topics);
Task<bool> has_throttled_broker(Session session);
/// The edits that would restore what `edits` are about to overwrite.
Task<Result<ConfigEdits>> undo_edits(Session session, ConfigEdits edits);
/// Skips brokers that are down, and topics that were deleted.
Task<Status> apply_edits(Session session, ConfigEdits edits);

inline constexpr std::string_view kLogDirThrottle{"replica.alter.log.dirs.io.max.bytes.per.second"};

}  // namespace ottla::app
