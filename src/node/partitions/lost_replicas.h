// SPDX-License-Identifier: Apache-2.0
// When a broker may recreate the replicas of a lost log directory without an operator
// (ottla.rebuild.lost.directories).
//
// A replica may be recreated once the controller has removed it from the ISR and another broker
// leads its partition: that leader has every acknowledged record. The last leader of a partition
// never meets this condition, so brokers that lose their disks together cannot all rebuild.
// pure
#pragma once

#include <span>
#include <string>

#include "metadata/image.h"
#include "ottla/result.h"

namespace ottla::node {

/// Returns what the broker must wait for before it recreates `lost`, worded to follow "waiting
/// for"; empty if it may do so now. Fails if a partition has no other replica.
/// `directory` is the id of the lost directory, and every partition of `lost` is in `image`.
Result<std::string> rebuild_blocker(const metadata::MetadataImage& image,
                                    BrokerId self,
                                    const Uuid& directory,
                                    std::span<const TopicPartition> lost);

/// Fails if the broker was left out of a restore, so that the backup still has the records of `lost`.
/// `is_accepted`: the operator has chosen to rebuild them, which loses only those without another replica.
Status check_not_left_out(const metadata::MetadataImage& image,
                          BrokerId self,
                          std::span<const TopicPartition> lost,
                          bool is_accepted);

}  // namespace ottla::node
