// SPDX-License-Identifier: Apache-2.0
// MoveThrottle: paces the fetches of the replicas that the balancer moves to this broker. Each move gets an equal
// part of the rate of its target or of its leader, whichever has more moves. Every shard of every broker computes
// that from the metadata, so the limit holds in both directions without shared state. A move starts without credit.
// pure
#pragma once

#include <cstdint>
#include <map>

#include "metadata/balancer_state.h"
#include "shard/placement.h"

namespace ottla::broker {

class MoveThrottle {
public:
    void follow(const metadata::MetadataImage& image,
                BrokerId self,
                int64_t bytes_per_second,
                Instant now);
    /// How long the partition must not be fetched.
    [[nodiscard]] Duration pause(const PartitionKey& key, Instant now) const;
    void record(const PartitionKey& key, size_t bytes, Instant now);

private:
    struct Pace {
        double bytes_per_second = 0;
        /// Bytes fetched beyond the rate, as of `updated`.
        double debt = 0;
        Instant updated;

        [[nodiscard]] double debt_at(Instant now) const;
    };

    std::map<PartitionKey, Pace> moves_;
};

}  // namespace ottla::broker
