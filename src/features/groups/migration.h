// SPDX-License-Identifier: Apache-2.0
// Groups change between the classic and the consumer protocol while their members go on reading (KIP-848): the same
// group as records of the other protocol. Whether it may is decided in groups_migration.cc.
//
//   classic    generation                 the members' assignments
//   consumer   group and member epochs    targets, and what members read
// pure
#pragma once

#include <set>
#include <string_view>
#include <vector>

#include "features/groups/classic/classic_group.h"
#include "features/groups/cluster_facts.h"
#include "features/groups/consumer/consumer_group.h"

namespace ottla::coordinator {

/// The classic group is gone, and its members are in a consumer group, speaking their protocol. Errors say why
/// that cannot be: what the members tell each other is not what consumers tell, or more would be lost.
Result<std::vector<StateRecord>> upgraded(const ClassicGroup& group, ClusterFacts& cluster);

/// Do all classic members of the group know one and the same of these protocols?
bool all_know_one_of(const ConsumerGroup& group, std::set<std::string_view> protocols);

/// The consumer group is gone, and its members, which all speak the classic protocol, are in a classic group.
Result<std::vector<StateRecord>> downgraded(const ConsumerGroup& group,
                                            const ClusterFacts& cluster,
                                            WallTime now);

}  // namespace ottla::coordinator
