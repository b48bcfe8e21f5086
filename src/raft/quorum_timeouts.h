// SPDX-License-Identifier: Apache-2.0
// How long the members of the metadata quorum wait for each other: controller.quorum.*, with Kafka's defaults. They
// bound what silence may cost; a refused connection is evidence at once.
// pure
#pragma once

#include "ottla/types.h"

namespace ottla::raft {

struct QuorumTimeouts {
    /// Without a leader, or without a majority for a candidate: at least this long, at most twice.
    Duration election = std::chrono::seconds(1);
    /// A follower stands for election when its leader was silent so long; a leader resigns when no majority has
    /// fetched from it in one and a half of it.
    Duration fetch = std::chrono::seconds(2);
    Duration election_backoff_max = std::chrono::seconds(1);
    Duration request = std::chrono::seconds(2);
    Duration retry_backoff = std::chrono::milliseconds(20);

    /// How long the quorum waits for the disk of a voter that it cannot do without (docs/adr/0240).
    [[nodiscard]] Duration needed_disk() const { return 10 * fetch; }
};

}  // namespace ottla::raft
