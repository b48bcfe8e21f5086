// SPDX-License-Identifier: Apache-2.0
// The inputs of a ReplicaSet, as a metadata image has them. The partition manager and the exhaustive search of the
// replication protocol both take them from here, so that the search sees what a broker sees.
// pure
#pragma once

#include "metadata/image.h"
#include "replication/replica_set.h"

namespace ottla::replication {

[[nodiscard]] ActiveBrokersPtr active_brokers(const metadata::MetadataImage& image);

/// `active` belongs to the same image as `partition`, or to an older one with the same brokers.
[[nodiscard]] Leadership leadership_of(const metadata::Partition& partition,
                                       ActiveBrokersPtr active);

}  // namespace ottla::replication
